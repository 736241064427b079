// Shows the open file: one frame, or frame after frame by the clock, skipping late ones.
// Finished frames are cached, so a loop costs the server nothing after its first pass.

import { request } from "./api.js";
import { $, clamp, setIcon, showBitmap, sleep } from "./dom.js";
import { showError } from "./messages.js";
import { asksWho, currentFace, editQuery, emit, frameCount, on, setNotes, store, timeOf, trimmed } from "./store.js";

const MAX_CACHED = 900; // frames
const MAX_STEP_S = 1 / 15; // by which the clock advances between two frames: on a slower machine, the video slows down
const RETRY_MS = 300; // while an edit is being baked
const MAX_DRIFT_S = 0.3; // of the sound

const cache = new Map(), sound = Object.assign(new Audio(), { muted: true, preload: "none" });
let cacheKey = "", shownEdits = "";
let playback = null; // identifies the running loop
let isDrawing = false, isStale = false;
const revealed = new Set(); // edits that only one frame can show yet, and for which the player has jumped there

export const player = { frame: 0, isPlaying: () => playback !== null };

// The id of the frame that is on screen at a time in seconds.
export function frameAt(seconds) {
  let [low, high] = [0, frameCount() - 1];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (timeOf(middle) <= seconds + 1e-3) low = middle;
    else high = middle - 1;
  }
  return low;
}

const wantedEdits = () => (store.showsOriginal ? "" : editQuery().toString());

// Say so while the picture has other edits than the chosen ones.
const markOutdated = () => ($("outdated").hidden = store.view !== "file" || shownEdits === wantedEdits());

async function fetchFrame(frame) {
  const edits = editQuery().toString(), key = `${store.clipId} ${store.clip.revision} ${edits}`;
  if (key !== cacheKey) cache.clear();
  cacheKey = key;
  const url = `/clips/${store.clipId}/frame?id=${frame}&${wantedEdits()}`;
  if (cache.has(url)) return cache.get(url);
  const response = await request(url);
  const picture = { frame, url, blob: await response.blob(), ...JSON.parse(response.headers.get("X-Lacking")) };
  if (!picture.pending.length && key === cacheKey) cache.set(url, picture);
  if (cache.size > MAX_CACHED) cache.delete(cache.keys().next().value);
  return picture;
}

async function present(picture, isWanted) {
  const bitmap = await createImageBitmap(picture.blob);
  if (!isWanted() || !picture.url.includes(store.clipId)) return bitmap.close();
  $("badge").textContent = describe(picture);
  shownEdits = picture.url.slice(picture.url.indexOf("&") + 1);
  markOutdated();
  if (!store.showsOriginal) setNotes(picture.notes);
  showBitmap($("frame"), bitmap, picture);
  if (picture.missing.some((name) => !revealed.has(name)) && currentFace()) seek(currentFace().poster);
  for (const name of picture.missing) revealed.add(name);
}

function describe({ pending, missing }) {
  const labels = (names) => names.map((name) => store.tiles.get(name)?.label ?? name).join(", ");
  if (asksWho()) return "Whose face? Click on it";
  if (store.showsOriginal) return "Original";
  if (pending.length) return `Preparing ${labels(pending)}… Not in this picture yet`;
  if (!missing.length) return "";
  return `${labels(missing)} will show here ${store.clip.refinable ? "once the face is learned" : "in the saved video"}`;
}

// Draw the current frame. While one is being drawn, only the newest wish is remembered.
async function draw() {
  isStale = true;
  if (isDrawing) return;
  isDrawing = true;
  while (isStale && store.view === "file" && !playback) {
    isStale = false;
    try {
      const picture = await fetchFrame(player.frame);
      await present(picture, () => !playback && store.view === "file");
      if (picture.pending.length && !isStale) await sleep(RETRY_MS).then(() => (isStale = true));
    } catch (error) {
      showError(error);
    }
  }
  isDrawing = false;
}

export function seek(frame) {
  pause();
  player.frame = clamp(frame, 0, frameCount() - 1);
  emit("frame");
  draw();
}

export async function play() {
  if (playback || store.clip.photo || asksWho()) return;
  const own = (playback = {}), isOwn = () => playback === own;
  showButton();
  let seconds = timeOf(player.frame), before = performance.now(), last = -1, presenting;
  try {
    while (isOwn()) {
      const [first, end] = trimmed(), now = performance.now();
      seconds += Math.min((now - before) / 1000, MAX_STEP_S);
      before = now;
      if (seconds >= timeOf(end) || seconds < timeOf(first)) seconds = timeOf(first);
      const frame = frameAt(seconds);
      if (frame === last || document.hidden) {
        await new Promise(requestAnimationFrame);
        continue;
      }
      followWithSound(seconds);
      const previous = presenting;
      presenting = Promise.all([fetchFrame((last = frame)), previous]).then(([picture]) => {
        if (!isOwn()) return;
        player.frame = frame;
        emit("frame");
        return present(picture, isOwn);
      });
      presenting.catch(() => {}); // thrown when it is awaited
      await previous; // so the server paints one frame while the browser shows the one before
    }
  } catch (error) {
    if (isOwn()) pause();
    showError(error);
  }
}

export function pause() {
  if (!playback) return;
  playback = null;
  sound.pause();
  showButton();
  draw();
}

export const togglePlay = () => (playback ? pause() : play());

function showButton() {
  $("play").ariaLabel = playback ? "Pause" : "Play";
  setIcon($("play"), playback ? "pause" : "play");
}

function followWithSound(seconds) {
  if (sound.muted) return sound.pause();
  if (!sound.seeking && Math.abs(sound.currentTime - seconds) > MAX_DRIFT_S) sound.currentTime = seconds;
  if (sound.paused) sound.play().catch(() => {}); // a file without sound, or with one that this browser can't play
}

$("play").addEventListener("click", togglePlay);
$("sound").addEventListener("click", () => {
  sound.muted = !sound.muted;
  $("sound").ariaPressed = !sound.muted;
  setIcon($("sound"), sound.muted ? "muted" : "sound");
});
document.addEventListener("visibilitychange", () => document.hidden && sound.pause());

let revision = 0;
on("view", () => {
  pause();
  $("badge").textContent = shownEdits = "";
  $("frame").getContext("2d", { alpha: false }).reset();
  if (store.view !== "file") return;
  sound.src = `/clips/${store.clipId}/source`;
  seek(currentFace()?.poster ?? frameAt(store.clip.seen_s));
  if (!matchMedia("(prefers-reduced-motion: reduce)").matches) play();
});
on("edit compare", draw);
on("edit compare", markOutdated);
on("edit", () => {
  const chosen = Object.values(store.edit.people).flat().map(({ name }) => name);
  for (const name of revealed) if (!chosen.includes(name)) revealed.delete(name);
});
on("clip", () => {
  if (revision !== store.clip.revision) draw();
  revision = store.clip.revision;
});
