// Messages float at the top of the window until the user closes them, undoes, resets or opens another file.

import { $, create, icon } from "./dom.js";

const MAX_MESSAGES = 3, BRIEF_MS = 5000;

// Show a text, unless it is shown already. Options: kind ("error", "note", "brief" or "busy"); action ({label, run}); onClose.
// Returns a function that closes the message.
export function showMessage(text, { kind = "note", action, onClose } = {}) {
  const shown = [...$("messages").children].find((message) => message.firstChild.textContent === text);
  if (shown) return shown.close;
  const message = create("div", { className: `message ${kind}` }, create("span", {}, text));
  message.close = () => {
    if (message.isConnected) onClose?.();
    message.remove();
  };
  if (action) {
    const run = () => {
      message.remove();
      action.run();
    };
    message.append(create("button", { className: "primary", onclick: run }, action.label));
  }
  message.append(create("button", { className: "plain", ariaLabel: "Close the message", onclick: message.close }, icon("close")));
  $("messages").append(message);
  if ($("messages").children.length > MAX_MESSAGES) $("messages").firstChild.close();
  if (kind === "brief") setTimeout(message.close, BRIEF_MS);
  return message.close;
}

export const showError = (error) => showMessage(error.message ?? error, { kind: "error" });

// Work that is still running keeps its message.
export function clearMessages() {
  for (const message of $("messages").querySelectorAll(".message:not(.busy)")) message.close();
}

// Resolves to whether the user chose the action.
export const ask = (text, label) =>
  new Promise((resolve) => showMessage(text, { action: { label, run: () => resolve(true) }, onClose: () => resolve(false) }));

// Show a text while an async function runs, and its error if it throws.
export async function whileBusy(text, work) {
  const close = showMessage(text, { kind: "busy" });
  try {
    return await work();
  } catch (error) {
    showError(error);
  } finally {
    close();
  }
}
