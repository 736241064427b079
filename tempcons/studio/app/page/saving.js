// "Save now" and "Best quality", and the one progress line: of an export if there is one, else of the preview's inversion.

import { get, post } from "./api.js";
import { $ } from "./dom.js";
import { showError, showMessage, whileBusy } from "./messages.js";
import { pause } from "./player.js";
import { showReport, showResult } from "./results.js";
import { editQuery, emit, isPrompt, on, store, timeOf, trimmed } from "./store.js";
import { sendTrim } from "./timeline.js";
import { describeProgress, formatMinutes } from "./waits.js";

let isStarting = false;
let pressed = $("go"); // the button that started the last export
let known = {}; // what has been shown of the server's state: {clipId, resultId, error, whole}

const chosenTiles = () => Object.values(store.edit.people).flat().map(({ name }) => store.tiles.get(name));

async function save(quality) {
  const { clipId, clip } = store, query = editQuery();
  query.set("quality", quality);
  if (chosenTiles().some(isPrompt)) {
    showMessage("If your words need a run, it checks that they show. The first time, it downloads 0.4 GB more for that.");
  }
  isStarting = true;
  pressed = $(quality === "best" ? "best" : "go");
  pause();
  showButtons();
  await whileBusy("Preparing…", async () => {
    await sendTrim();
    await post(`/clips/${clipId}/save?${query}`);
    Object.assign(clip, await get(`/clips/${clipId}?brief`));
  });
  isStarting = false;
  if (clipId === store.clipId) emit("clip");
}

function showButtons() {
  if (store.view !== "file") return;
  const tiles = chosenTiles();
  const canImprove = tiles.some((tile) => tile.has_run);
  $("go").disabled = !tiles.length || isStarting || Boolean(store.clip.run?.progress);
  $("best").disabled = $("go").disabled || !canImprove;
  if (!canImprove) $("best").title = "These filters are saved at their best by “Save now”";
  else $("best").title = `Makes the edit for this face${store.clip.photo ? "" : `: about ${formatMinutes(store.clip.takes_s)} or more`}`;
}

function showProgress() {
  const exporting = store.clip?.run?.progress, progress = exporting ?? store.clip?.progress;
  $("progress").hidden = !progress;
  $("stop").hidden = !exporting;
  if (!progress) return;
  const { passed_s: passed, left_s: left } = progress;
  $("progress").querySelector("span").textContent = `${exporting ? "" : "For a better preview: "}${describeProgress(progress)}`;
  $("progress").querySelector("progress").value = passed / (passed + left || 1);
}

// Show each result and each error once.
function showNews() {
  const { clipId, clip } = store, result = clip.run?.result, error = clip.run?.error ?? clip.error;
  if (known.clipId === clipId) {
    if (error && error !== known.error) showError(error);
    if (clip.whole && !known.whole) showMessage("The preview is now made for this face.", { kind: "brief" });
    if (result && result.id !== known.resultId) {
      pause();
      showResult(result, { url: `/clips/${clipId}/source`, offset: trimmed()[0] && timeOf(trimmed()[0]) });
    }
  }
  if (result) showReport(result);
  known = { clipId, resultId: result?.id, error, whole: clip.whole };
}

// Saving disables its button, which loses the focus, so the dialog has nothing to return that to.
function restoreFocus() {
  const isLost = document.activeElement === document.body || $("result").contains(document.activeElement);
  if (isLost && !$("result").open && store.view === "file") (pressed.disabled ? $("other") : pressed).focus();
}

$("result").addEventListener("close", restoreFocus);
$("go").addEventListener("click", () => save("now"));
$("best").addEventListener("click", () => save("best"));
$("stop").addEventListener("click", () => post(`/clips/${store.clipId}/stop`).catch(showError));
on("clip edit", showButtons);
on("view clip", showProgress);
on("clip", showNews);
