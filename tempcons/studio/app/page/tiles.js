// The tiles, each with a small picture of the user's own face, and a row with a slider for each chosen one.

import { request } from "./api.js";
import { $, create, icon } from "./dom.js";
import { showError, showMessage } from "./messages.js";
import {
  asksWho, choices, commit, currentFace, emit, formatPerson, isPrompt, on, partsOf, places, setStrength, store, turnOff, turnOn, wearers,
} from "./store.js";
import { keepOneTabStop } from "./tile_keys.js";
import { formatMinutes } from "./waits.js";

const SECTIONS = ["Glasses", "Facial hair", "Hair", "Skin and lips", "Face", "Styles", "Your own"];
const BLANK = "data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg'/>";

const buttons = () => [...$("tiles").querySelectorAll(".tile")];
// Each upload makes a version of the painting, which undo can return to. Only the one that was on last has a tile.
let lastPainting = null, paintingCount = 0;
const inView = new Set();
const observer = new IntersectionObserver((entries) => {
  for (const { target, isIntersecting } of entries) inView[isIntersecting ? "add" : "delete"](target);
  loadPictures();
});

const isWorn = (tile) => partsOf(tile).some((name) => wearers(name).length);

// Turn tiles on by their names, as one step for undo.
export function choose(names, where) {
  for (const name of names) {
    const dropped = turnOn(store.tiles.get(name), where);
    if (dropped) showMessage(`${dropped.label} was turned off: more than three changes of the face would smear it.`, { kind: "brief" });
  }
  emit("edit");
  commit();
}

export function unchoose(names, where) {
  turnOff(names, where);
  emit("edit");
  commit();
}

// Take a loaded file off everybody, and hide its tile. The server keeps the file, for undo and for other tabs.
async function removeTile(name) {
  await request(`/filters/${encodeURIComponent(name)}`, { method: "DELETE" });
  const tile = store.tiles.get(name);
  tile.is_removed = true;
  unchoose(tile.parts, Object.keys(store.edit.people));
}

function showTiles() {
  const known = new Map(buttons().map((button) => [button.dataset.edit, button.parentElement]));
  const isCurrent = (tile) => known.get(tile.name)?.querySelector("span").textContent === tile.title; // a file may come again, renamed
  const cellOf = (tile) => (isCurrent(tile) ? known.get(tile.name) : createCell(tile));
  observer.disconnect();
  inView.clear();
  const sections = SECTIONS.map((title) => {
    const tiles = [...store.tiles.values()].filter((tile) => tile.section === title && partsOf(tile)[0] === tile.name);
    const grid = create("div", { className: "grid" }, ...tiles.map(cellOf));
    return create("section", {}, create("h2", {}, title), grid, create("p", { className: "notes", role: "status" }));
  });
  $("tiles").replaceChildren(...sections);
  for (const button of buttons()) observer.observe(button);
  showAvailable();
  showChoices();
}

const labelOf = (tile) => (tile.parts.length ? tile.title : tile.label); // a part's label would name only that part

function createCell(tile) {
  const picture = create("img", { alt: "", src: BLANK }), title = create("span", {}, tile.title);
  const button = create("button", { className: "tile", ariaLabel: labelOf(tile) }, picture, title, create("small"));
  button.dataset.edit = tile.name;
  button.addEventListener("click", () => (button.ariaPressed === "true" ? unchoose : choose)(partsOf(tile)));
  if (!tile.parts.length) return create("div", {}, button);
  const onclick = () => removeTile(tile.name).catch(showError), label = `Remove ${tile.title}`;
  button.addEventListener("keydown", ({ key }) => ["Delete", "Backspace"].includes(key) && onclick());
  return create("div", {}, button, create("button", { className: "remove", title: label, ariaLabel: label, tabIndex: -1, onclick }, icon("close")));
}

function showAvailable() {
  const lacks = currentFace()?.lacks ?? ["glasses_off", "beard_off"];
  $("tiles").disabled = $("text").disabled = asksWho();
  const paintings = [...store.tiles.values()].filter(({ group }) => group === "paint");
  if (paintings.length > paintingCount) [lastPainting, paintingCount] = [paintings.at(-1), paintings.length];
  lastPainting = paintings.find(({ name }) => wearers(name).length) ?? lastPainting;
  for (const button of buttons()) {
    const tile = store.tiles.get(button.dataset.edit);
    button.hidden = store.view === "camera" ? !tile.is_filter : lacks.includes(tile.name);
    button.hidden ||= (tile.is_removed || (tile.group === "paint" && tile.name !== lastPainting.name)) && !isWorn(tile);
    button.parentElement.hidden = button.hidden;
    showWait(button, tile);
  }
  for (const section of $("tiles").children) {
    section.hidden = !section.querySelector(".tile:not([hidden])");
  }
  keepOneTabStop();
}

// Mark a tile that doesn't play at once.
function showWait(button, tile) {
  const [mark, explanation] = describeWait(tile);
  if (button.lastChild.textContent !== mark) button.lastChild.textContent = mark;
  button.title = mark ? `${labelOf(tile)}: ${explanation}` : labelOf(tile);
}

function describeWait(tile) {
  if (tile.is_filter || !store.clip) return [""];
  if (tile.needs_run && !currentFace()?.whole) return ["needs a run", "it shows once the face is learned, which choosing it starts"];
  const isOwnStyle = tile.group === "style" && tile.section === "Your own";
  if (isOwnStyle && !currentFace()?.whole) return ["needs a run", "it shows on one frame first, and saving it takes a run"];
  if (tile.isBaked || store.clip.photo) return ["< 1 min", "it is made for this face first"];
  if (currentFace()?.whole) return ["slow", "each frame is generated when it is first shown"];
  const wait = formatMinutes(store.clip.inversion_s);
  if (isPrompt(tile)) return [`≤ ${wait}`, `a text may need about ${wait} before it plays`];
  return [`~ ${wait}`, `it shows on one frame first; the whole video needs about ${wait}`];
}

// The warnings of the chosen tiles stand below their section.
function showNotes() {
  for (const section of $("tiles").children) {
    const lines = [...section.querySelectorAll(".tile")].flatMap((button) => {
      const notesOf = (name) => wearers(name).flatMap((place) => store.notes[place]?.[name] ?? []);
      const notes = new Set(partsOf(store.tiles.get(button.dataset.edit)).flatMap(notesOf));
      button.classList.toggle("warns", notes.size > 0);
      return [...notes].map((note) => `${button.ariaLabel}: ${note}`);
    });
    if (section.lastChild.textContent !== lines.join("\n")) section.lastChild.textContent = lines.join("\n");
  }
}

// Sliders

function showChoices() {
  const chosen = choices();
  for (const button of buttons()) {
    const parts = partsOf(store.tiles.get(button.dataset.edit)), count = parts.flatMap(wearers).length;
    button.ariaPressed = count === parts.length * places().length || (count ? "mixed" : false);
  }
  const rows = [...$("sliders").children];
  if (rows.map((row) => row.dataset.edit).join("+") !== chosen.map(({ name }) => name).join("+")) {
    $("sliders").replaceChildren(...chosen.map(({ name }) => createSlider(store.tiles.get(name))));
    $("sliders").scrollTo($("sliders").scrollWidth, $("sliders").scrollHeight);
  }
  chosen.forEach(({ strength }, index) => {
    const [, input, output] = $("sliders").children[index].children;
    if (input.type !== "range") return;
    input.value = strength;
    input.ariaValueText = output.textContent = `${Math.round(100 * strength)} %`;
    input.style.setProperty("--now", `${(100 * (strength - input.min)) / (input.max - input.min)}%`);
  });
}

function createSlider({ name, label, low, high }) {
  const input = create("input", { type: "range", min: low, max: high, step: 0.05, ariaLabel: label });
  input.addEventListener("input", () => setStrength(name, Number(input.value)));
  input.addEventListener("change", commit);
  const remove = create("button", { className: "plain", ariaLabel: `Turn off ${label}`, onclick: () => unchoose([name]) }, icon("close"));
  const strength = low < high ? [input, create("output")] : [create("small", {}, "on")]; // an accessory has none
  const row = create("div", { className: "slider" }, create("span", { title: label }, label), ...strength, remove);
  row.dataset.edit = name;
  return row;
}

// Pictures are loaded when their tile is in view. Those of filters never wait for the generator's.

let cameraFace = 0; // counts the faces that the camera has had ready; 0 while it has none
let cameraFaces = 0;
const isLoading = { filters: false, generator: false };

function pictureUrl(tile) {
  const face = currentFace(), edit = partsOf(tile).map((name) => ({ name, strength: Math.min(1, tile.high) }));
  if (store.view === "camera") return cameraFace && `/camera/face?${new URLSearchParams({ person: formatPerson(edit), n: cameraFace })}`;
  const learned = tile.needs_run && face?.whole ? "&learned" : ""; // until then, its picture is the unedited face
  return face && `/clips/${store.clipId}/face?${new URLSearchParams({ id: face.poster, person: formatPerson(edit, face.place) })}${learned}`;
}

function loadPictures() {
  for (const queue in isLoading) if (!isLoading[queue]) loadQueue(queue);
}

async function loadQueue(queue) {
  const tileOf = (button) => store.tiles.get(button.dataset.edit), urlOf = (button) => tileOf(button) && pictureUrl(tileOf(button));
  const isDue = (button) =>
    inView.has(button) && urlOf(button) && urlOf(button) !== button.dataset.url && tileOf(button).is_filter === (queue === "filters");
  isLoading[queue] = true;
  for (let button; (button = buttons().find(isDue)); ) {
    const url = (button.dataset.url = urlOf(button));
    // A tile without a picture still works, and choosing it shows the error.
    const blob = await request(url).then((response) => response.blob(), () => null);
    if (blob && url === urlOf(button)) setPicture(button, URL.createObjectURL(blob));
  }
  isLoading[queue] = false;
}

function setPicture(button, source) {
  URL.revokeObjectURL(button.firstChild.src);
  button.firstChild.src = source;
  button.classList.toggle("loaded", source !== BLANK);
}

// Blank the pictures of another file or person.
function dropStalePictures() {
  for (const button of buttons()) {
    const tile = store.tiles.get(button.dataset.edit);
    if (!button.dataset.url || (tile && button.dataset.url === pictureUrl(tile))) continue;
    delete button.dataset.url;
    setPicture(button, BLANK);
  }
  loadPictures();
}

on("view", () => {
  cameraFace = 0;
  $("panel").scrollTop = 0;
});
on("camera-face", () => (cameraFace = ++cameraFaces));
on("tiles", showTiles);
on("clip commit", showAvailable);
on("edit", showChoices);
on("tiles edit notes", showNotes);
on("tiles clip commit camera-face", dropStalePictures);
