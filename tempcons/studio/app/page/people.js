// Whose face is edited. While nobody is chosen, the faces are outlined on the picture; their portraits stay above the tiles.

import { get, post, request } from "./api.js";
import { $, create, createSvg } from "./dom.js";
import { showError, whileBusy } from "./messages.js";
import { EVERYBODY, asksWho, emit, on, setWho, store } from "./store.js";

const PORTRAIT_PX = 88, PORTRAIT_SIDE = 1.4; // the latter in sides of the face

async function choose(who) {
  const { clipId, clip } = store, unchosen = clip.faces.filter(({ place, chosen }) => !chosen && [EVERYBODY, place].includes(who));
  setWho(who); // before the server answers, so that the next click on a tile is for this person
  if (unchosen.length) {
    await post(`/clips/${clipId}/face?${new URLSearchParams(unchosen.map(({ place }) => ["place", place]))}`);
    Object.assign(clip, await get(`/clips/${clipId}?brief`));
  }
  if (clipId === store.clipId) emit("clip");
}

const chooser = (who) => () => whileBusy("Finding the face…", () => choose(who));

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

function createOutline({ box: [left, top, right, bottom], place }) {
  const outline = createSvg("rect", { x: left, y: top, width: right - left, height: bottom - top, rx: (right - left) / 6 });
  outline.addEventListener("click", chooser(place));
  return outline;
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

on("view", showPeople);
on("view clip commit", showChosen);
