// Edits in the user's own words. Texts are handled one after the other, so that none is lost while the model downloads.

import { post } from "./api.js";
import { $ } from "./dom.js";
import { ask, showMessage, whileBusy } from "./messages.js";
import { addTiles, choicesOf, places, store, tileOf, turnOff } from "./store.js";
import { choose } from "./tiles.js";

let queue = Promise.resolve(); // of the prompts that wait for the text model

// The server is told which tiles are on, because "no glasses" then means to turn one off.
function read(text, where, parameters = "") {
  const groups = Object.fromEntries(where.flatMap(choicesOf).map((choice) => [choice.name, tileOf(choice).group]));
  return post(`/words?${new URLSearchParams({ text })}${parameters}`, JSON.stringify(groups));
}

async function submit(text) {
  const { clipId } = store, where = places(); // another person may be chosen before the answer comes
  let answer = await whileBusy(`Reading “${text}”…`, () => read(text, where, "&ask"));
  if (answer && store.view === "camera" && !answer.tiles?.every((tile) => tile.is_filter)) {
    return showMessage(`“${text}” needs a video or a photo. Save it as a filter there, and load that here.`);
  }
  if (answer?.notes?.length) showMessage(answer.notes.join(". ")); // before the user decides on a download
  if (answer?.download_mb) answer = await (queue = queue.then(() => readAfterDownload(text, where)));
  if (!answer) return void ($("text").value ||= text); // it can be tried again
  if (clipId !== store.clipId) return;
  addTiles(answer.tiles);
  turnOff(answer.turned_off, where);
  choose(answer.tiles.map(({ name }) => name), where);
  if (answer.reading) showMessage(answer.reading, { kind: "brief" });
  if (!answer.shown) showMessage(`This program can hardly show “${text}” on a face.`);
}

async function readAfterDownload(text, where) {
  const answer = await whileBusy(`Reading “${text}”…`, () => read(text, where, "&ask"));
  if (!answer?.download_mb) return answer; // an earlier text has fetched the model
  const size = `${(answer.download_mb / 1000).toFixed(1)} GB`;
  if (!(await ask(`“${text}” needs a text model: a download of ${size}, once.`, "Download"))) return null;
  return whileBusy(`Downloading the text model (${size}). “${text}” follows; you can go on editing.`, () => read(text, where));
}

$("words").addEventListener("submit", (event) => {
  event.preventDefault();
  const text = $("text").value.trim();
  $("text").value = "";
  if (text) submit(text);
});
