// The scrubber, and two pairs of handles: one trims the video, the other says when the edit shows.

import { post } from "./api.js";
import { $, clamp, formatTime } from "./dom.js";
import { showError } from "./messages.js";
import { player, seek } from "./player.js";
import { commit, emit, frameCount, on, store, timeOf, trimmed } from "./store.js";

const MIN_FRAMES = 2; // between two handles
const spanned = () => store.edit.span ?? [0, frameCount()];
const INTERVALS = { trim: { inputs: ["begin", "end"], current: trimmed }, span: { inputs: ["from", "to"], current: spanned } };

const isVideo = () => store.view === "file" && !store.clip.photo;
const percent = (frame) => `${(100 * frame) / frameCount()}%`;
const formatInterval = ([first, end]) => `${formatTime(timeOf(first))} to ${formatTime(timeOf(end))}`;

function showFrame() {
  $("time").value = player.frame;
  $("time").ariaValueText = formatTime(timeOf(player.frame));
  $("time").style.setProperty("--now", percent(player.frame + 0.5));
  $("now").textContent = `${formatTime(timeOf(player.frame))} / ${formatTime(store.clip.length_s)}`;
}

function showIntervals() {
  if (!isVideo()) return;
  for (const [id, { inputs, current }] of Object.entries(INTERVALS)) {
    inputs.forEach((input, side) => {
      Object.assign($(input), { max: frameCount(), value: current()[side], ariaValueText: formatTime(timeOf(current()[side])) });
      $("timeline").style.setProperty(`--${input}`, percent(current()[side]));
    });
    $(`show-${id}`).classList.toggle("active", current()[1] - current()[0] < frameCount());
  }
  $("kept").textContent = formatInterval(trimmed());
  $("when").textContent = store.edit.span ? formatInterval(store.edit.span) : "all the time";
  $("fading").hidden = !store.edit.span;
  if (document.activeElement !== $("fade")) $("fade").value = store.edit.fade;
}

// Move one handle without passing the other, and show the frame at it.
function moveHandle(id, side, frame) {
  const interval = [...INTERVALS[id].current()];
  interval[side] = side ? clamp(frame, interval[0] + MIN_FRAMES, frameCount()) : clamp(frame, 0, interval[1] - MIN_FRAMES);
  store.edit[id] = id === "span" && interval[1] - interval[0] === frameCount() ? null : interval;
  seek(interval[side] - side);
  emit("edit");
}

// Tell the server which part is kept.
export async function sendTrim() {
  if (!isVideo()) return;
  const [from, to] = trimmed().map(timeOf);
  if (from !== store.clip.part[0] || to !== store.clip.part[1]) await post(`/clips/${store.clipId}/part?${new URLSearchParams({ from, to })}`);
  store.clip.part = [from, to];
}

function showHandles(id, isShown) {
  $(id).hidden = !isShown;
  $(`show-${id}`).ariaPressed = isShown;
}

for (const [id, { inputs }] of Object.entries(INTERVALS)) {
  inputs.forEach((input, side) => {
    $(input).addEventListener("input", () => moveHandle(id, side, Number($(input).value)));
    $(input).addEventListener("change", commit);
  });
  $(`show-${id}`).addEventListener("click", () => showHandles(id, $(id).hidden));
}
$("time").addEventListener("input", () => seek(Number($("time").value)));
$("fade").addEventListener("change", () => {
  store.edit.fade = $("fade").value = clamp(Number($("fade").value) || 0, 0, 10);
  emit("edit");
  commit();
});

on("view", () => {
  for (const id in INTERVALS) showHandles(id, false);
  if (!isVideo()) return;
  $("time").max = frameCount() - 1;
  showFrame();
});
on("frame", showFrame);
on("edit", showIntervals);
on("commit", () => sendTrim().catch(showError));
