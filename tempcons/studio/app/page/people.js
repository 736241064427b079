// Whose face is edited. A click on the picture or on a portrait chooses. While nobody is chosen, the faces are outlined.

import { get, post, request } from "./api.js";
import { $, create, createSvg } from "./dom.js";
import { showError, showMessage, whileBusy } from "./messages.js";
import { EVERYBODY, asksWho, emit, on, setWho, store } from "./store.js";

const PORTRAIT_PX = 88, PORTRAIT_SIDE = 1.4; // the latter in sides of the face
const HOLD_MS = 500; // a longer press on the picture only shows the original

let pressedMs = 0;
let closeNotice = null; // of the message that names the chosen person

async function choose(who) {
  const { clipId, clip } = store, unchosen = clip.faces.filter(({ place, chosen }) => !chosen && [EVERYBODY, place].includes(who));
  closeNotice?.();
  setWho(who); // before the server answers, so that the next click on a tile is for this person
  if (unchosen.length) {
    await post(`/clips/${clipId}/face?${new URLSearchParams(unchosen.map(({ place }) => ["place", place]))}`);
    Object.assign(clip, await get(`/clips/${clipId}?brief`));
  }
  if (clipId === store.clipId) emit("clip");
}

const chooser = (who) => () => whileBusy("Finding the face…", () => choose(who));

// The boxes are those of one frame, and people move. So a click means the nearest face, even outside of its box.
function nearestFace({ clientX, clientY }) {
  const { faces, size: [height, width] } = store.clip, shown = $("frame").getBoundingClientRect();
  const scale = Math.min(shown.width / width, shown.height / height);
  const x = width / 2 + (clientX - shown.x - shown.width / 2) / scale;
  const y = height / 2 + (clientY - shown.y - shown.height / 2) / scale;
  const distance = ({ box: [left, top, right, bottom] }) => Math.hypot((left + right) / 2 - x, (top + bottom) / 2 - y);
  return faces.reduce((nearest, face) => (distance(face) < distance(nearest) ? face : nearest));
}

function chooseClicked(event) {
  const faces = store.clip?.faces ?? [], isFirstChoice = asksWho();
  if (faces.length < 2 || (!isFirstChoice && event.timeStamp - pressedMs > HOLD_MS)) return;
  const face = nearestFace(event);
  if (face.place === store.who) return;
  chooser(face.place)();
  // The portraits, which show the choice, may be scrolled out of sight.
  if (!isFirstChoice) closeNotice = showMessage(`The tiles now edit person ${faces.indexOf(face) + 1}.`, { kind: "brief" });
}

function showPeople() {
  const faces = store.clip?.faces ?? [];
  $("who").hidden = faces.length < 2;
  if (faces.length < 2) return $("who").replaceChildren();
  const canvases = faces.map(() => create("canvas", { width: PORTRAIT_PX, height: PORTRAIT_PX }));
  const people = faces.map(({ place }, index) => createButton(place, `Person ${index + 1}`, canvases[index]));
  $("who").replaceChildren(...people, createButton(EVERYBODY, "Everybody", "Everybody"));
  drawPortraits(store.clip, canvases).catch(showError);
  $("faces").setAttribute("viewBox", `0 0 ${store.clip.size[1]} ${store.clip.size[0]}`);
  $("faces").replaceChildren(...faces.map(createOutline));
}

function createButton(who, label, content) {
  const button = create("button", { title: label, ariaLabel: label, onclick: chooser(who) }, content);
  button.dataset.who = who;
  return button;
}

function createOutline({ box: [left, top, right, bottom] }) {
  return createSvg("rect", { x: left, y: top, width: right - left, height: bottom - top, rx: (right - left) / 6 });
}

async function drawPortraits({ faces, size, seen_s: seconds }, canvases) {
  const frame = await createImageBitmap(await (await request(`/clips/${store.clipId}/part?at=${seconds}`)).blob());
  faces.forEach(({ box }, index) => {
    const [left, top, right, bottom] = box.map((px) => (px * frame.width) / size[1]);
    const side = PORTRAIT_SIDE * Math.max(right - left, bottom - top), corner = [(left + right - side) / 2, (top + bottom - side) / 2];
    canvases[index].getContext("2d").drawImage(frame, ...corner, side, side, 0, 0, PORTRAIT_PX, PORTRAIT_PX);
  });
  frame.close();
}

function showChosen() {
  $("faces").toggleAttribute("hidden", !asksWho());
  for (const button of $("who").children) button.ariaPressed = button.dataset.who === store.who;
}

$("picture").addEventListener("pointerdown", (event) => (pressedMs = event.timeStamp));
$("picture").addEventListener("click", chooseClicked);
on("view", showPeople);
on("view clip commit", showChosen);
