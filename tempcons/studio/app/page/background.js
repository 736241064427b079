// What outlasts the shown file: this tab's hold on its session, and the exports of other files and of closed tabs.

import { get, openSocket, post } from "./api.js";
import { $, create, sleep } from "./dom.js";
import { showError } from "./messages.js";
import { listResults } from "./results.js";
import { on, store } from "./store.js";
import { describeProgress } from "./waits.js";

const POLL_MS = 1500;
let held = null; // {clipId, socket}; it stays on the start page, for "Continue editing"
const rows = new Map(); // of the running exports, by their clip's id
let lastExports = []; // as the server listed them when it last answered

function hold() {
  if (held?.clipId === store.clipId && held.socket.readyState <= WebSocket.OPEN) return;
  held?.socket.close();
  held = { clipId: store.clipId, socket: openSocket(`/clips/${store.clipId}/hold`) };
}

// Let the server delete a file that it has opened, but that is never shown.
export function release(clipId) {
  const socket = openSocket(`/clips/${clipId}/hold`);
  socket.addEventListener("open", () => socket.close());
}

function createRow({ clip, name }) {
  const onclick = () => post(`/clips/${clip}/stop`).catch(showError);
  return create("p", {}, create("span"), create("button", { className: "link", ariaLabel: `Stop saving ${name}`, onclick }, "Stop"));
}

function showExports(exports) {
  const others = exports.filter(({ clip }) => clip !== store.clipId);
  for (const running of others.filter(({ progress }) => progress)) {
    if (!rows.has(running.clip)) rows.set(running.clip, $("exports").appendChild(createRow(running)));
    rows.get(running.clip).firstChild.textContent = `Saving ${running.name}: ${describeProgress(running.progress)}`;
  }
  for (const [clipId, row] of rows) {
    const { progress, error, result } = others.find(({ clip }) => clip === clipId) ?? {};
    if (progress) continue;
    row.remove();
    rows.delete(clipId);
    if (error) showError(error);
    if (result) listResults().catch(showError);
  }
}

export async function watchExports() {
  for (; ; await sleep(POLL_MS)) {
    if (document.hidden) continue;
    const exports = await get("/exports").catch(() => null);
    lastExports = exports ?? lastExports;
    showExports(exports ?? []); // none once the program has ended
  }
}

// The names of the files that were being saved when the server last answered.
export function unfinishedSaves() {
  const others = lastExports.filter(({ clip, progress }) => progress && clip !== store.clipId);
  return [...(store.clip?.run?.progress ? [store.clip] : []), ...others].map(({ name }) => name);
}

on("clip", hold);
