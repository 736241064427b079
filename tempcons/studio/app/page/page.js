// The entry point: opens files, switches between the views, follows the server's state, and handles the keyboard.

import { get, post, upload } from "./api.js";
import { release, watchExports } from "./background.js";
import { startCamera } from "./camera.js";
import { $, onFile, sleep } from "./dom.js";
import { ask, clearMessages, showError, showMessage, whileBusy } from "./messages.js";
import { addPaint, isFilterFile, isPicture, loadFilter } from "./own_filters.js";
import { player, seek, togglePlay } from "./player.js";
import { showLosses } from "./restart.js";
import { listResults } from "./results.js";
import { canRedo, canReset, canUndo, emit, enter, forgetSaved, on, redo, reset, saved, store, undo } from "./store.js";
import "./people.js";
import "./saving.js";
import "./words.js";

const POLL_MS = 500;

// Opening

// What is open stays until the server has opened the new file, and until the user has agreed to lose its edits.
async function open(name, send, hasAgreed = false) {
  clearMessages();
  const { clip: clipId } = (await whileBusy(`Opening ${name}…`, send)) ?? {};
  if (!clipId) return;
  clearMessages(); // such as the same question about a file that was dropped meanwhile
  const hasEdits = Object.values(saved()?.edit.people ?? {}).some((list) => list.length) || (store.view === "file" && canReset());
  if (hasEdits && !hasAgreed && !(await ask(`Open ${name}, and lose your current edits?`, "Open it"))) return release(clipId);
  const wasSaving = store.clip?.run?.progress;
  await whileBusy(`Opening ${name}…`, () => showFile({ clipId }));
  if (wasSaving) showMessage("The previous file is still being saved. It will appear under “Saved”.");
}

// Show a file that the server has open, with the user's earlier choices if there are any.
async function showFile({ clipId, defaultTrim, who, ...earlier }) {
  const clip = await get(`/clips/${clipId}`);
  clip.defaultTrim = defaultTrim ?? clip.part.map((seconds) => [...clip.times_s, clip.length_s].indexOf(seconds));
  enter("file", { clipId, clip, who: who ?? clip.faces.find(({ chosen }) => chosen)?.place, ...earlier });
  watch(clip);
}

function openFile(file, hasAgreed) {
  if (isFilterFile(file)) loadFilter(file);
  else open(file.name, () => upload("/clips", file), hasAgreed);
}

// Editors and image models name their results as they like, so any picture may be a keyframe.
function dropFile(file) {
  if (store.view === "file" && isPicture(file)) addPaint(file, () => openFile(file, true));
  else openFile(file);
}

async function resume() {
  try {
    if (saved()) await showFile(saved());
  } catch (error) {
    if (error.status === 404) leaveClosedFile();
    else showError(error);
  }
}

function leaveClosedFile() {
  showMessage(`${saved().name} is no longer open, and its unsaved edits are lost. Drop it again.`);
  forgetSaved();
  enter("start");
}

async function watch(clip) {
  let closeError = null;
  while (await sleep(POLL_MS).then(() => store.clip === clip)) {
    try {
      const state = await get(`/clips/${store.clipId}?brief`);
      if (store.clip !== clip) return;
      Object.assign(clip, { progress: null }, state);
      emit("clip");
      closeError?.();
      closeError = null;
    } catch (error) {
      if (store.clip !== clip) return;
      if (error.status === 404) leaveClosedFile();
      else closeError ??= showError(error);
    }
  }
}

// Views

function showView() {
  document.body.dataset.view = store.clip?.photo ? "photo" : store.view;
  $("start").hidden = store.view !== "start";
  $("editor").hidden = store.view === "start";
  $("back").hidden = !saved();
  if (store.clip) $("editor").style.setProperty("--aspect", `${store.clip.size[1]} / ${store.clip.size[0]}`);
  else $("editor").style.removeProperty("--aspect");
  if (store.view === "start") listResults().catch(showError);
}

function showHistory() {
  $("undo").disabled = !canUndo();
  $("redo").disabled = !canRedo();
  $("reset").disabled = !canReset();
}

function compare(showsOriginal) {
  if (store.showsOriginal === showsOriginal) return;
  store.showsOriginal = showsOriginal;
  emit("compare");
}

const clearing = (action) => () => {
  clearMessages();
  return action();
};
const CLICKS = {
  home: clearing(() => enter("start")),
  other: () => $("file").click(),
  drop: () => $("file").click(),
  demo: () => open("the demo clip", () => post("/clips")),
  back: resume,
  camera: clearing(startCamera),
  "use-camera": clearing(startCamera),
  "show-results": clearing(async () => {
    enter("start");
    if (await listResults().catch(showError)) $("finished").scrollIntoView({ behavior: "smooth" });
    else showMessage("Nothing has been saved yet.", { kind: "brief" });
  }),
  undo: clearing(undo),
  redo: clearing(redo),
  reset: clearing(reset),
};
for (const [id, action] of Object.entries(CLICKS)) $(id).addEventListener("click", action);

onFile($("file"), openFile);
for (const type of ["dragover", "dragleave", "drop"]) {
  addEventListener(type, (event) => {
    event.preventDefault();
    document.body.classList.toggle("over", type === "dragover");
    if (type === "drop" && event.dataTransfer.files.length) dropFile(event.dataTransfer.files[0]);
  });
}

for (const id of ["frame", "compare"]) $(id).addEventListener("pointerdown", (event) => event.button || compare(true));
$("frame").addEventListener("contextmenu", (event) => store.showsOriginal && event.preventDefault()); // a long touch
for (const type of ["pointerup", "pointercancel", "keyup", "blur"]) addEventListener(type, () => compare(false));

// Keyboard

const isTyping = ({ target }) => target.matches?.("input:not([type=range]), dialog *");
// The field for words is empty once its edit is made, and so has nothing of its own to undo.
const hasOwnUndo = (event) => (event.target === $("text") ? $("text").value !== "" : isTyping(event));
const isUndoKey = (event) => (event.ctrlKey || event.metaKey) && /^[zy]$/i.test(event.key) && !hasOwnUndo(event);
const isPlayKey = (event) => event.key === " " && store.view === "file" && !store.clip.photo && !isTyping(event);

addEventListener("keydown", (event) => {
  if (store.view === "start" || (isTyping(event) && !isUndoKey(event))) return;
  const key = event.key.toLowerCase();
  if (isPlayKey(event)) event.repeat || togglePlay(); // also on a focused tile, which Enter toggles
  else if (key === "enter" && event.target === $("compare")) compare(true);
  else if (isUndoKey(event)) CLICKS[key === "y" || event.shiftKey ? "redo" : "undo"]();
  else if (/^arrow(left|right)$/.test(key) && store.view === "file" && !event.altKey && event.target.type !== "range") {
    seek(player.frame + (key === "arrowleft" ? -1 : 1));
  } else return;
  event.preventDefault();
});
addEventListener("keyup", (event) => isPlayKey(event) && event.preventDefault()); // else Firefox clicks the focused button

on("view", showView);
on("commit", showHistory);

const { tiles, baked, results } = await get("/tiles");
for (const tile of tiles) store.tiles.set(tile.name, { ...tile, isBaked: baked.includes(tile.name) });
$("folder").textContent = results;
enter("start");
showLosses();
watchExports();
await resume();
