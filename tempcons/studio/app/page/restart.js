// A restarted program has none of this page's files and tiles, and may be another version. So the page loads anew,
// and then says what was lost.

import { onRestart } from "./api.js";
import { unfinishedSaves } from "./background.js";
import { showMessage } from "./messages.js";
import { forgetSaved, saved, store } from "./store.js";

const STORAGE_KEY = "tempcons-losses"; // the message outlasts the reload there

function listLosses() {
  const losses = unfinishedSaves().map((name) => `the unfinished save of ${name}`);
  if (saved()) losses.push(`the open file ${saved().name} with its edits`);
  for (const { name, title, parts, is_removed: isRemoved } of store.tiles.values()) {
    if (parts[0] === name && !isRemoved) losses.push(`your tile “${title}”`);
  }
  return losses;
}

function startAnew() {
  const losses = new Intl.ListFormat("en").format(listLosses());
  const lost = losses && ` This was lost: ${losses}. Drop the files again.`;
  sessionStorage.setItem(STORAGE_KEY, `The program was restarted.${lost} Finished results are kept.`);
  forgetSaved();
  location.reload();
}

export function showLosses() {
  const message = sessionStorage.getItem(STORAGE_KEY);
  sessionStorage.removeItem(STORAGE_KEY);
  if (message) showMessage(message);
}

onRestart(startAnew);
