// Marks under the scrubber: the keyframes of the painting that is on, and the stretches that they don't cover.

import { get, post } from "./api.js";
import { $, create, formatTime, sleep } from "./dom.js";
import { showError, showMessage, whileBusy } from "./messages.js";
import { pause, seek } from "./player.js";
import { addTiles, choices, frameCount, on, store, timeOf, wearers } from "./store.js";
import { choose, unchoose } from "./tiles.js";

const REFRESH_MS = 400; // coverage is measured as frames are shown
let shown = "", isDue = false;
let closeOffer = null; // of the message about the mark that was clicked last

async function shownPainting() {
  const name = store.view === "file" && paintingToExtend();
  const marks = name && (await get(`/clips/${store.clipId}/keyframes?with=${name}`)); // null for that of another file
  return marks ? { name, ...marks } : null;
}

// The tile that a further keyframe belongs to.
export const paintingToExtend = () => choices().find(({ name }) => store.tiles.get(name).group === "paint")?.name ?? "";

function removeKeyframe(name, frame) {
  const { clipId } = store, where = wearers(name);
  return whileBusy("Removing the keyframe…", async () => {
    const { tile } = await post(`/clips/${clipId}/unpaint?${new URLSearchParams({ with: name, id: frame })}`);
    if (clipId !== store.clipId) return;
    if (!tile) return unchoose([name], where);
    addTiles([tile]);
    choose([tile.name], where);
  });
}

const percent = (frames) => `${(100 * frames) / (frameCount() - 1)}%`;
const time = (frame) => formatTime(timeOf(frame));

function createMark(className, title, style, frame, advice, action) {
  const mark = create("button", { className, title, ariaLabel: title });
  Object.assign(mark.style, style);
  mark.addEventListener("click", () => {
    pause();
    seek(frame);
    closeOffer?.();
    closeOffer = showMessage(advice, { action });
  });
  return mark;
}

function keyframeMark(name, frame) {
  const title = `Keyframe at ${time(frame)}`, action = { label: "Remove it", run: () => removeKeyframe(name, frame) };
  return createMark("keyframe", title, { left: percent(frame) }, frame, `${title}.`, action);
}

function poorMark({ first, last, worst }) {
  const title = `No keyframe covers ${time(first)} to ${time(last)}`;
  const action = { label: "Get this frame", run: () => $("get-canvas").click() };
  return createMark("poor", title, { left: percent(first), width: percent(last - first) }, worst, `${title}. Edit this frame too.`, action);
}

async function refresh() {
  if (isDue) return;
  isDue = true;
  await sleep(REFRESH_MS);
  isDue = false;
  const { clipId } = store, painting = await shownPainting();
  if (clipId !== store.clipId || shown === JSON.stringify(painting)) return;
  shown = JSON.stringify(painting);
  const { name, poor = [], keyframes = [] } = painting ?? {};
  if (name !== $("marks").dataset.painting) closeOffer?.(); // it would act on an earlier version
  $("marks").dataset.painting = name;
  $("marks").hidden = !painting;
  $("marks").replaceChildren(...poor.map(poorMark), ...keyframes.map((frame) => keyframeMark(name, frame)));
}

on("edit frame", () => refresh().catch(showError));
