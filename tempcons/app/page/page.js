// Opens a clip, and shows what the server says of it.

import { $, ask, complain, open } from "./shared.js";
import { draw } from "./picture.js";
import { drawTiles, isEditable, offer, people, settings, settle } from "./edits.js";
import { hideResult, listFinished, showReport, showResult } from "./result.js";
import { part, showPart, showTimes, trim } from "./times.js";
import { span } from "./span.js";
import { stop } from "./play.js";
import { showPeople } from "./who.js";

const STORED = "tempcons-clip"; // a page that is opened again continues where it was

// What is there stays until the server has opened something better.
async function replace(path, body, name) {
  complain("");
  $("opening").textContent = `Opening ${name}`;
  $("opening").hidden = false;
  try {
    const { clip } = await (await ask(path, { method: "POST", body })).json();
    for (const id of ["time", "from", "to"]) $(id).value = $(id).defaultValue; // of the clip before
    begin(clip);
  } catch (error) {
    complain(error);
  }
  $("opening").hidden = true;
}

async function upload(file) {
  if (!file) return;
  if (open.state.progress) {
    $("question").returnValue = ""; // of an earlier question
    $("question").showModal();
    await new Promise((answered) => $("question").addEventListener("close", answered, { once: true }));
    if ($("question").returnValue !== "open") return;
  }
  await replace(`/clips?name=${encodeURIComponent(file.name)}`, file, file.name);
}

function begin(name) {
  Object.assign(open, { clip: name, state: {} });
  localStorage.setItem(STORED, name);
  stop();
  trim(false);
  hideResult();
  watch(name);
}

async function watch(name) {
  while (open.clip === name) {
    try {
      const now = await (await ask(`/clips/${name}`)).json();
      if (open.clip === name) show(now);
    } catch (error) {
      if (error.status === 404) return forget();
      complain(error);
    }
    await new Promise((done) => setTimeout(done, 500));
  }
}

// The program was started anew: its clips are gone, what was made is not.
function forget() {
  localStorage.removeItem(STORED);
  Object.assign(open, { clip: null, state: {} });
  enter(false);
}

// The editor, or the place to drop a video.
function enter(on) {
  $("editor").hidden = !on;
  $("start").hidden = on;
  $("other").hidden = !on;
  $("back").hidden = on || !open.clip;
}

// What the server says of the clip

function show(now) {
  const before = open.state, isNew = !before.frame_ids;
  open.state = now;
  const [wrong, known] = [now, before].map((one) => one.error || one.run?.error);
  if (wrong !== known) complain(wrong);
  if (isNew) enter(true);
  settle();
  const ready = (state) => `${state.frame_ids?.length} ${state.faces?.map(({ editable, whole }) => [editable, whole])}`;
  if (isNew || ready(now) !== ready(before)) {
    $("time").max = Math.max(now.frame_ids.length - 1, 0);
    $("times").hidden = !now.whole || now.photo;
    showTimes();
    showPart();
    draw();
  }
  showPeople();
  drawTiles();
  const preparing = !isEditable() && !now.asks && !now.error && { step: "Getting the first picture ready" };
  progress("learning", preparing || now.progress, isEditable() ? "You can try edits on this picture already." : "");
  const made = now.run?.result;
  progress("running", now.run?.progress, made ? "The video is finished; its report follows." : "");
  enable();
  if (made && made.file !== $("result").dataset.file && made.file !== before.run?.result?.file) {
    showResult(made, true);
    listFinished();
  } else if (made && made.file === $("result").dataset.file) showReport(made);
}

// What can be done now.
function enable() {
  const { state } = open, what = state.photo ? "picture" : "video";
  $("tiles").disabled = $("sliders").disabled = $("text").disabled = state.asks || !isEditable();
  $("go").disabled = !people().length || state.asks || Boolean(state.run?.progress);
  $("go").textContent = state.run?.stopped ? "Go on" : `Make the ${what}`; // from the last finished step
  $("takes").textContent = $("go").disabled || state.photo || !state.takes_s ? "" : `Takes ${minutes(state.takes_s * Math.max(people().length, 1))}`;
}

function progress(id, found, note) {
  $(id).hidden = !found;
  if (!found) return;
  const { step, passed_s: passed, left_s: left } = found, bar = $(id).querySelector("progress");
  if (left === undefined) bar.removeAttribute("value");
  else bar.value = passed / (passed + left || 1);
  $(id).querySelector("span").textContent = `${step}${left === undefined ? "" : `, ${minutes(left)} left`}. ${note}`;
}

const minutes = (seconds) => (seconds < 60 ? "less than a minute" : `about ${Math.round(seconds / 60)} min`);

// What the user does

$("file").addEventListener("change", () => {
  upload($("file").files[0]);
  $("file").value = ""; // the same file may be chosen again
});
$("demo").addEventListener("click", () => replace("/clips", undefined, "the demo clip"));
$("other").addEventListener("click", () => {
  complain("");
  enter(false);
});
$("back").addEventListener("click", () => enter(true));
$("this-part").addEventListener("click", () => replace(`/clips/${open.clip}/part?${part()}`, undefined, "this part"));
for (const kind of ["dragover", "dragleave", "drop"])
  addEventListener(kind, (event) => {
    event.preventDefault();
    document.body.classList.toggle("over", kind === "dragover");
    if (kind === "drop") upload(event.dataTransfer.files[0]);
  });
document.addEventListener("edited", enable);

$("go").addEventListener("click", async () => {
  const chosen = [...settings(), ...Object.entries(span()).map(([name, value]) => `edit.${name}=${value}s`)];
  $("go").disabled = true;
  await ask(`/clips/${open.clip}/run`, { method: "POST", body: JSON.stringify({ settings: chosen }) }).catch(complain);
});
$("stop").addEventListener("click", () => ask(`/clips/${open.clip}/stop`, { method: "POST" }));

await offer();
await listFinished();
if (localStorage.getItem(STORED)) begin(localStorage.getItem(STORED));
