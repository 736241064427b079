// Saved results: one of them in a dialog, and the list of all on the start page.

import { get, request } from "./api.js";
import { $, create } from "./dom.js";
import { showError, showMessage } from "./messages.js";
import { on } from "./store.js";

const { keepInStep, seekTo } = window; // from in_step.js, which the report uses too
const before = $("before"), after = $("after");
let shown = null; // the result in the dialog
let offset = 0; // seconds of the original before the saved part
let closeQuestion = null; // whether to delete the shown result

const COPY_NOTE = "Not every browser plays this file's format, so a copy is made to show here. The download has the full quality.";

const routeOf = ({ id }, name) => `/finished/${encodeURIComponent(id)}/${name}`;
const stem = (name) => name.replace(/\.\w+$/, "");

// original: {url, offset} of the video that the result was made from, if that is still open.
export function showResult(result, original) {
  [shown, offset] = [result, original?.offset ?? 0];
  $("title").textContent = stem(result.name);
  $("movies").hidden = result.is_photo;
  $("photo").hidden = !result.is_photo;
  (result.is_photo ? $("photo") : after).src = result.needs_copy ? routeOf(result, "playable") : result.file;
  const notes = result.notes.map((note) => `Note: ${note}`);
  $("result-notes").textContent = [...notes, ...(result.needs_copy ? [COPY_NOTE] : [])].join("\n");
  $("beside").hidden = !original || result.is_photo;
  $("beside").dataset.url = original?.url;
  showOriginal(false);
  Object.assign($("save"), { href: result.file, download: result.name });
  $("command").textContent = result.command;
  $("command").parentElement.hidden = !result.command;
  closeQuestion?.();
  showReport(result);
  $("result").append($("messages")); // nothing outside of a modal dialog can be clicked
  if (!$("result").open) $("result").showModal();
}

// A run's report is finished later than its video.
export function showReport(result) {
  if (result.id === shown?.id) Object.assign($("report"), { hidden: !result.report, href: result.report });
}

export async function listResults() {
  const results = await get("/finished");
  $("finished").hidden = !results.length;
  // An entry keeps its element, because a closing dialog returns the focus to it.
  const entries = new Map([...$("made").children].map((entry) => [entry.dataset.id, entry]));
  const focused = document.activeElement;
  $("made").replaceChildren(...results.map((result) => linkEntry(entries.get(result.id) ?? createEntry(result), result)));
  if ($("made").contains(focused)) focused.focus({ preventScroll: true });
  return results.length;
}

// Pictures load only when they come into view.
const observer = new IntersectionObserver((entries) => {
  for (const { target, isIntersecting } of entries) if (isIntersecting && !target.src) target.src = target.dataset.src;
});

function createEntry(result) {
  const picture = create("img", { alt: "" });
  picture.dataset.src = result.is_photo ? result.file : routeOf(result, "poster");
  observer.observe(picture);
  const date = new Date(1000 * result.made).toLocaleString([], { dateStyle: "medium", timeStyle: "short" });
  const parts = [picture, create("span", {}, stem(result.name)), create("small", {}, date)];
  return create("li", {}, create("button", {}, ...parts));
}

function linkEntry(entry, result) {
  entry.dataset.id = result.id;
  entry.firstChild.onclick = () => showResult(result);
  return entry;
}

// The answer is a button in another place, which a double click can't hit.
function askToDelete() {
  const action = { label: "Delete for good", run: () => deleteShown().catch(showError) };
  closeQuestion = showMessage(`Delete “${stem(shown.name)}”? This can't be undone.`, { action });
}

async function deleteShown() {
  const { id } = shown;
  $("result").close();
  await request(`/finished/${encodeURIComponent(id)}`, { method: "DELETE" });
  await listResults();
  if (document.activeElement === document.body) $("show-results").focus(); // its entry in the list had the focus
}

// The original plays in step with the result.

function showOriginal(isShown) {
  before.hidden = !isShown;
  $("beside").ariaPressed = isShown;
  if (!isShown) return before.pause();
  before.src = $("beside").dataset.url;
  follow();
}

function follow() {
  if (before.hidden) return;
  if (after.paused) before.pause();
  else if (before.paused && !before.ended) before.play().catch(() => {});
  if (!after.paused && !before.ended) keepInStep(after, before, offset);
  requestAnimationFrame(follow);
}

for (const type of ["pause", "seeking"]) after.addEventListener(type, () => before.hidden || seekTo(before, after.currentTime + offset));
before.addEventListener("error", () => showOriginal(false)); // not every browser plays every file
$("beside").addEventListener("click", () => showOriginal(before.hidden));
$("delete").addEventListener("click", askToDelete);
$("close-result").addEventListener("click", () => $("result").close());
$("result").addEventListener("close", () => {
  if ($("result").open) return; // another result has been opened since
  closeQuestion?.();
  $("exports").after($("messages"));
  after.pause();
  showOriginal(false);
});
on("view", () => $("result").close());
