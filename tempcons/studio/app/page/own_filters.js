// The user's own filters and styles: painted on a frame, loaded from a file, or saved to one.

import { download, upload } from "./api.js";
import { $, onFile } from "./dom.js";
import { paintingToExtend } from "./keyframes.js";
import { showMessage, whileBusy } from "./messages.js";
import { pause, player } from "./player.js";
import { addTiles, asksWho, canReset, choices, formatPerson, on, places, store } from "./store.js";
import { choose } from "./tiles.js";

export const isFilterFile = ({ name }) => name.endsWith(".safetensors");

// Browsers give some pictures no type.
export const isPicture = ({ name, type }) => type.startsWith("image/") || /\.(avif|heic|heif|jfif|tiff?|webp)$/i.test(name);

// Upload a file, and turn its tile on for whoever was chosen when the upload began.
async function add(path, file, extended = "") {
  const { clipId } = store, where = store.view === "start" || asksWho() ? null : places();
  const answer = await upload(path, file, { with: extended });
  const { tiles } = answer, [tile] = tiles;
  addTiles(tiles);
  if (store.view === "camera" && !tile.is_filter) showMessage(`${tile.title} is a style, which needs a video or a photo.`);
  else if (!where || clipId !== store.clipId) showMessage(`${tile.title} is loaded. You find it under “Your own”.`);
  else choose(tiles.map(({ name }) => name), where);
  return answer;
}

export const loadFilter = (file) => whileBusy(`Loading ${file.name}…`, () => add("/filters", file));

// Add a keyframe. If the picture is refused as one, the message offers openInstead, if that is given.
export function addPaint(file, openInstead) {
  return whileBusy("Putting the edit on the video…", async () => {
    try {
      const { left_out: leftOut } = await add(`/clips/${store.clipId}/paint`, file, paintingToExtend());
      if (leftOut.length) showMessage("Edits of the background, or inside the eyes and the mouth, are left out.");
    } catch (error) {
      if (error.status !== 422 || !openInstead) throw error;
      const question = `Or open it instead${canReset() ? ", and lose your edits" : ""}?`;
      showMessage(`${error.message} ${question}`, { action: { label: "Open it", run: openInstead } });
    }
  });
}

$("get-canvas").addEventListener("click", () => {
  pause();
  whileBusy("Getting the frame…", async () => {
    const name = await download(`/clips/${store.clipId}/canvas?id=${player.frame}&with=${paintingToExtend()}`);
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
