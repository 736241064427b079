// The picture asks for one frame at a time: while one is drawn, only the newest wish is remembered.

import { $, ask, complain, open } from "./shared.js";
import { span } from "./span.js";

let drawing = false, wanted = false;
let sourceOf = ""; // the frame whose source is loaded
let still = null; // a time of the file that is looked at instead

export const isIdle = () => !drawing;

// What the server needs to know to draw a frame as it is wished now.
export function wish(id) {
  const query = new URLSearchParams({ id });
  for (const person of open.people) query.append("person", person);
  for (const [name, value] of Object.entries(span())) query.set(name, value);
  return query;
}

export const frameId = () => open.state.frame_ids[Math.min($("time").value, open.state.frame_ids.length - 1)];

export async function draw() {
  wanted = true;
  if (drawing || !open.state.frame_ids) return;
  drawing = true;
  while (wanted && open.clip && open.state.frame_ids) {
    wanted = false;
    const id = frameId(), at = still, source = `${open.clip}/${id}`;
    try {
      if (at !== null) await put($("frame"), await fetched(`part?at=${at}`));
      else {
        const query = wish(id);
        await put($("frame"), await fetched(`frame?${query}`), query);
        if (!wanted && sourceOf !== source) {
          await put($("original"), await fetched(`frame?id=${id}`));
          sourceOf = source;
        }
      }
    } catch (error) {
      if (!(error instanceof TypeError)) complain(error);
    }
  }
  drawing = false;
}

// Show the file at a time in seconds, learned or not; null: the clip again.
export function lookAt(seconds) {
  still = seconds;
  draw();
}

export const fetched = async (path) => URL.createObjectURL(await (await ask(`/clips/${open.clip}/${path}`)).blob());

export async function put(image, picture, query = "") {
  const old = image.src;
  image.src = picture;
  if (old) URL.revokeObjectURL(old);
  await image.decode();
  image.dispatchEvent(new CustomEvent("drawn", { detail: query.toString() }));
}

function compare(on) {
  if (on && (!sourceOf || !$("draft").hidden || !$("faces").hasAttribute("hidden"))) return;
  $("original").hidden = !on;
  $("badge").textContent = on ? "Source" : "";
}

const isPressed = (event) => [" ", "Enter"].includes(event.key);
for (const id of ["picture", "compare"]) {
  $(id).addEventListener("pointerdown", () => compare(true));
  $(id).addEventListener("keydown", (event) => {
    if (!isPressed(event)) return;
    event.preventDefault(); // the page stays where it is
    compare(true);
  });
}
for (const kind of ["pointerup", "pointercancel", "keyup", "blur"]) addEventListener(kind, () => $("original").hidden || compare(false));
$("picture").addEventListener("contextmenu", (event) => event.preventDefault());
