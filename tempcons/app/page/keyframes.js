// Marks under the scrubber: the keyframes of the paintings that are on, and the stretches that they don't cover.

import { get } from "./api.js";
import { $, create, formatTime, sleep } from "./dom.js";
import { showError, showMessage } from "./messages.js";
import { pause, seek } from "./player.js";
import { choices, frameCount, on, store, timeOf } from "./store.js";

const REFRESH_MS = 400; // coverage is measured as frames are shown
let shown = "", isDue = false;

async function paintings() {
  const names = store.view === "file" ? choices().map(({ name }) => name).filter((name) => name.startsWith("own:")) : [];
  const all = await Promise.all(names.map(async (name) => ({ name, ...(await get(`/clips/${store.clipId}/keyframes?with=${name}`)) })));
  return all.filter(({ keyframes }) => keyframes);
}

// The tile that a further keyframe belongs to. Marks on the face need none, and get a tile each.
export const paintingToExtend = async () => (await paintings()).findLast((painting) => painting.beyond_face)?.name ?? "";

const percent = (frames) => `${(100 * frames) / (frameCount() - 1)}%`;
const time = (frame) => formatTime(timeOf(frame));

function createMark(className, title, style, frame, advice) {
  const mark = create("button", { className, title, ariaLabel: title });
  Object.assign(mark.style, style);
  mark.addEventListener("click", () => {
    pause();
    seek(frame);
    if (advice) showMessage(advice, { action: { label: "Get this frame", run: () => $("get-canvas").click() } });
  });
  return mark;
}

const keyframeMark = (frame) => createMark("keyframe", `Keyframe at ${time(frame)}`, { left: percent(frame) }, frame);
function poorMark({ first, last, worst }) {
  const title = `No keyframe covers ${time(first)} to ${time(last)}`;
  return createMark("poor", title, { left: percent(first), width: percent(last - first) }, worst, `${title}. Edit this frame too.`);
}

async function refresh() {
  if (isDue) return;
  isDue = true;
  await sleep(REFRESH_MS);
  isDue = false;
  const { clipId } = store, all = await paintings();
  if (clipId !== store.clipId || shown === JSON.stringify(all)) return;
  shown = JSON.stringify(all);
  $("marks").hidden = !all.length;
  $("marks").replaceChildren(...all.flatMap(({ poor, keyframes }) => [...poor.map(poorMark), ...keyframes.map(keyframeMark)]));
}

on("edit frame", () => refresh().catch(showError));
