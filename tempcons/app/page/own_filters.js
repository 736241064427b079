// The user's own filters: painted on a frame, loaded from a file, or saved to one.

import { download, upload } from "./api.js";
import { $, onFile } from "./dom.js";
import { paintingToExtend } from "./keyframes.js";
import { showMessage, whileBusy } from "./messages.js";
import { pause, player } from "./player.js";
import { addTile, asksWho, choices, formatPerson, on, places, store } from "./store.js";
import { choose } from "./tiles.js";

export const isFilterFile = ({ name }) => name.endsWith(".safetensors");

// A picture with the name of a frame that was downloaded from the open file.
export function isPaintedFrame({ name, type }) {
  return store.view === "file" && type.startsWith("image/") && name.startsWith(`${store.clip.name.replace(/\.\w+$/, "")}_frame_`);
}

// Upload a file, and turn its tile on for whoever was chosen when the upload began, in place of the tile that it extends.
async function add(path, file, extended = "") {
  const { clipId } = store, where = store.view === "start" || asksWho() ? null : places();
  const answer = await upload(path, file, { with: extended }), { tile } = answer;
  addTile(tile);
  if (!where || clipId !== store.clipId) showMessage(`${tile.label} is loaded. You find it under “Your own”.`);
  else choose({ ...store.tiles.get(tile.name), replaces: extended }, where);
  return answer;
}

export const loadFilter = (file) => whileBusy(`Loading ${file.name}…`, () => add("/filters", file));

export function addPaint(file) {
  return whileBusy("Putting the edit on the video…", async () => {
    const { left_out: leftOut } = await add(`/clips/${store.clipId}/paint`, file, await paintingToExtend());
    if (leftOut.length) showMessage("Edits of the background, or inside the eyes and the mouth, are left out.");
  });
}

$("get-canvas").addEventListener("click", () => {
  pause();
  whileBusy("Getting the frame…", async () => {
    const name = await download(`/clips/${store.clipId}/canvas?id=${player.frame}&with=${await paintingToExtend()}`);
    showMessage(`Paint on ${name} in any program, then drop it here.`);
  });
});
$("save-filter").addEventListener("click", () => {
  const query = new URLSearchParams({ person: formatPerson(choices(), places()[0]) });
  whileBusy("Saving the filter…", () => download(`${store.view === "camera" ? "/camera" : `/clips/${store.clipId}`}/filter?${query}`));
});
$("put-canvas").addEventListener("click", () => $("painted").click());
$("load-filter").addEventListener("click", () => $("filter-file").click());
onFile($("painted"), addPaint);
onFile($("filter-file"), loadFilter);
on("edit", () => ($("save-filter").disabled = !choices().length));
