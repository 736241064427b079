// Times: the frame that is shown, when the edit shows, and which part of the file is open.

import { $, clock, open } from "./shared.js";
import { draw, lookAt } from "./picture.js";
import { ends, span } from "./span.js";

const SHORT_S = 4; // a file that needs no choice of a part
const LEAST = 0.02; // of a bar, between its two handles

export function showTimes() {
  const { state } = open;
  if (!state.times_s) return;
  const [first, last] = ends();
  $("now").textContent = last > first ? clock(state.times_s[$("time").value] - first) : "";
  $("time").setAttribute("aria-valuetext", $("now").textContent);
  if (!state.whole || state.photo) return;
  const { from, to, fade } = span(), share = (seconds) => `${(100 * (seconds - first)) / (last - first)}%`;
  const rise = from === undefined ? [] : [`transparent ${share(from)}`, `var(--accent) ${share(from + fade)}`];
  const fall = to === undefined ? [] : [`var(--accent) ${share(to - fade)}`, `transparent ${share(to)}`];
  const stops = [...rise, ...fall];
  $("span").querySelector(".ends").style.setProperty("--shown", `linear-gradient(90deg, ${stops.length ? stops.join() : "var(--accent), var(--accent)"})`);
  $("when").textContent = stops.length ? `${clock((from ?? first) - first)} to ${clock((to ?? last) - first)}` : "all the time";
  $("fading").hidden = !stops.length;
}

// The part of the file that is open

export function showPart() {
  const { length_s: length, photo, part } = open.state;
  $("part").hidden = photo || length < SHORT_S;
  const [from, to] = part;
  $("open-part").textContent = to - from < length - 0.5 ? `${clock(from)} to ${clock(to)} of ${clock(length)}` : `all of ${clock(length)}`;
  if (!$("trim").hidden) return;
  for (const [id, value] of [["begin", from], ["end", to]]) Object.assign($(id), { max: length, value });
  showTrim();
}

function showTrim() {
  const share = (id) => `${(100 * $(id).value) / $(id).max}%`;
  const stops = `transparent ${share("begin")}, var(--accent) ${share("begin")} ${share("end")}, transparent ${share("end")}`;
  $("trim").querySelector(".ends").style.setProperty("--shown", `linear-gradient(90deg, ${stops})`);
  $("chosen").textContent = `${clock(Number($("begin").value))} to ${clock(Number($("end").value))}`;
}

export const part = () => new URLSearchParams({ from: $("begin").value, to: $("end").value });

export function trim(on) {
  $("trim").hidden = !on;
  $("part").querySelector("p").hidden = on;
  if (!on) lookAt(null);
}

// Two handles on one bar don't pass each other.
function apart(low, high, moved) {
  const least = LEAST * high.max;
  if (moved === low) low.value = Math.min(low.value, high.value - least);
  else high.value = Math.max(high.value, Number(low.value) + least);
}

$("time").addEventListener("input", () => {
  showTimes();
  draw();
});
for (const id of ["from", "to", "fade"])
  $(id).addEventListener("input", ({ target }) => {
    if (id !== "fade") apart($("from"), $("to"), target);
    showTimes();
    draw();
  });
for (const id of ["begin", "end"])
  $(id).addEventListener("input", ({ target }) => {
    apart($("begin"), $("end"), target);
    showTrim();
    lookAt(target.value);
  });
$("other-part").addEventListener("click", () => trim(true));
$("same-part").addEventListener("click", () => trim(false));
