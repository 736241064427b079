// Edits: a small picture of the face with each of them, and a slider for those that are chosen, for each person.

import { $, ask, complain, open } from "./shared.js";
import { draw, fetched, isIdle, put } from "./picture.js";
import { showTimes } from "./times.js";

const STORED = "tempcons-edit"; // a page that is opened again continues where it was
export const EVERYBODY = "all";
let past = []; // what was set before, for undo
let who = ""; // whose edits the sliders show: the place of a face, "" for the only one, or everybody's
let each = {}; // what is set for each person: values of sliders, by place

const sliders = () => [...document.querySelectorAll("#sliders input")];
const tiles = () => [...document.querySelectorAll("#tiles button")];
const sliderOf = ({ dataset: { edit } }) => sliders().find(({ dataset: { plus, minus } }) => edit === plus || edit === minus);

const known = () => (open.state.faces ?? []).map(({ place }) => place);
const places = () => (who === EVERYBODY ? known() : [who]);
const values = () => Object.fromEntries(sliders().map((slider) => [slider.dataset.plus, slider.value]));

// As the command line takes them.
const listOf = (set) =>
  sliders()
    .map(({ dataset: { plus, minus } }) => [Number(set[plus] ?? 0), plus, minus])
    .filter(([value]) => value)
    .map(([value, plus, minus]) => (value < 0 && minus ? `${minus}:${-value}` : `${plus}:${value}`));

// The people who are edited: "smile:1+beard:0.5@320x180".
export const people = () =>
  Object.entries(each)
    .map(([place, set]) => [listOf(set).join("+"), place])
    .filter(([edits]) => edits)
    .map(([edits, place]) => (place ? `${edits}@${place}` : edits));

// The same as settings of a run.
export function settings() {
  if (who && who !== EVERYBODY) return [`people=[${people()}]`];
  const stack = `edit.stack=[${listOf(values())}]`;
  return who ? [`align.face=${EVERYBODY}`, stack] : [stack];
}

// Whose edits they are

export const whose = () => who;
export const isEditable = () => Boolean(open.state.faces) && open.state.faces.every(({ place, editable }) => editable || !places().includes(place));

// Show the edits of somebody else. Everybody, and who is the first to be chosen, begins with what is shown.
export function turnTo(next) {
  const isFirst = who !== EVERYBODY && !known().includes(who);
  who = next;
  if (isFirst) [each, past] = [{}, []];
  else if (who !== EVERYBODY) for (const slider of sliders()) slider.value = each[who]?.[slider.dataset.plus] ?? 0;
  show();
  keep();
}

// Another clip shows other people.
export function settle() {
  const chosen = open.state.faces.find((face) => face.chosen), isKnown = Object.keys(each).every((place) => known().includes(place));
  if (!chosen || isKnown) return;
  who = "of another clip";
  turnTo(chosen.place);
}

// What is offered

export async function offer() {
  for (const edit of await (await ask("/edits")).json()) {
    addSlider(edit);
    if (edit.minus) addTile(edit.minus, edit.minus_title);
    addTile(edit.plus, edit.title);
  }
  recall(JSON.parse(localStorage.getItem(STORED) || "{}"));
}

function addSlider({ plus, minus, title, minus_title, low, high, is_look }) {
  const row = document.createElement("div"), value = document.createElement("span"), name = document.createElement("span");
  const slider = Object.assign(document.createElement("input"), { type: "range", min: low, max: high, step: 0.05 });
  slider.defaultValue = slider.value = 0;
  Object.assign(slider.dataset, { plus, minus, look: is_look ? "1" : "" });
  row.className = "edit";
  name.textContent = minus ? `${minus_title} – ${title.toLowerCase()}` : title;
  slider.setAttribute("aria-label", name.textContent);
  row.append(name, value, slider);
  $("sliders").append(row);
}

// Edits in words

const MOST = 1.5;
const inWords = (text) => ({ plus: text, minus: "", title: text, low: 0, high: MOST, is_look: false });

async function read(text) {
  const [button] = $("words").getElementsByTagName("button");
  [button.disabled, button.textContent] = [true, "Reading"];
  try {
    const answer = await ask(`/words?${new URLSearchParams({ text })}`, { method: "POST" }); // the first time it fetches what reads them
    complain((await answer.json()).shown ? "" : `This program can hardly show “${text}” on a face.`);
    if (!sliders().some(({ dataset }) => dataset.plus === text)) addSlider(inWords(text));
    sliders().find(({ dataset }) => dataset.plus === text).value = 1;
    show();
    keep();
    $("text").value = "";
  } catch (error) {
    complain(error);
  }
  [button.disabled, button.textContent] = [false, "Try"];
}

function addTile(edit, title) {
  const tile = Object.assign(document.createElement("button"), { type: "button" });
  const face = Object.assign(document.createElement("img"), { alt: "", src: "data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg'/>" });
  tile.dataset.edit = edit;
  tile.append(face, title);
  tile.addEventListener("click", () => choose(tile));
  $("tiles").append(tile);
}

const isMinus = (tile) => sliderOf(tile).dataset.minus === tile.dataset.edit;
// Where its slider goes at first.
const usual = (tile) => (isMinus(tile) ? Math.max(-1, sliderOf(tile).min) : Math.min(1, sliderOf(tile).max));

function choose(tile) {
  const slider = sliderOf(tile);
  slider.value = tile.getAttribute("aria-pressed") === "true" ? 0 : usual(tile);
  onlyLook(slider);
  show();
  keep();
}

// Looks take each other's place.
function onlyLook(slider) {
  if (!slider.dataset.look || !Number(slider.value)) return;
  for (const other of sliders()) if (other.dataset.look && other !== slider) other.value = 0;
}

// Show what is set; a slider that is moved stays, also at 0.
function show(moved) {
  for (const place of places()) each[place] = values();
  open.people = people();
  for (const slider of sliders()) {
    const value = Number(slider.value), along = (at) => (at - slider.min) / (slider.max - slider.min);
    slider.style.setProperty("--zero", `calc(10px + ${along(0)} * (100% - 20px))`);
    slider.style.setProperty("--value", `calc(10px + ${along(value)} * (100% - 20px))`);
    slider.previousSibling.textContent = value ? `${value < 0 ? "−" : ""}${Math.round(100 * Math.abs(value))} %` : "";
    slider.setAttribute("aria-valuetext", slider.previousSibling.textContent || "0 %");
    if (slider !== moved) slider.parentElement.hidden = !value;
  }
  for (const tile of tiles()) {
    const value = Number(sliderOf(tile).value);
    tile.setAttribute("aria-pressed", isMinus(tile) ? value < 0 : value > 0);
  }
  showTimes();
  document.dispatchEvent(new Event("edited"));
  draw();
}

// Small pictures, drawn while nothing else is wished.

let drawn = ""; // what they show

export async function drawTiles() {
  const face = open.state.faces.find(({ place }) => place === places()[0]), shown = `${open.clip}/${face?.place}/${face?.whole}`;
  if (!face?.editable || drawn === shown) return;
  drawn = shown;
  for (const tile of tiles()) tile.hidden = face.lacks.includes(tile.dataset.edit);
  const id = open.state.frame_ids[face.whole ? Math.floor(open.state.frame_ids.length / 2) : 0];
  for (const tile of tiles().filter(({ hidden }) => !hidden)) {
    while (!isIdle()) await new Promise((done) => setTimeout(done, 100));
    if (drawn !== shown || !open.clip) return;
    try {
      const person = `${tile.dataset.edit}:${Math.abs(usual(tile))}${face.place && `@${face.place}`}`;
      await put(tile.firstChild, await fetched(`face?${new URLSearchParams({ id, person })}`));
    } catch {
      drawn = ""; // tried again when the server is next heard of
      return;
    }
  }
}

// What was set before

const times = () => ["from", "to", "fade"].map($);
const snapshot = () => ({ who, each, times: times().map(({ value }) => value) });

function recall(set) {
  ({ who = "", each = {} } = set);
  const known = sliders().flatMap(({ dataset }) => [dataset.plus, dataset.minus]);
  for (const text of new Set(Object.values(each).flatMap(Object.keys))) if (!known.includes(text)) addSlider(inWords(text));
  for (const slider of sliders()) slider.value = Object.values(each[who] ? [each[who]] : each)[0]?.[slider.dataset.plus] ?? 0;
  for (const [at, control] of times().entries()) control.value = set.times?.[at] ?? control.defaultValue;
  show();
  localStorage.setItem(STORED, JSON.stringify(snapshot()));
}

// Remember what is set now, once a change is finished.
export function keep() {
  const now = JSON.stringify(snapshot()), before = localStorage.getItem(STORED);
  if (now === before) return;
  past.push(before);
  localStorage.setItem(STORED, now);
  $("undo").disabled = false;
}

function undo() {
  if (past.length) recall(JSON.parse(past.pop()));
  $("undo").disabled = !past.length;
}

function reset() {
  for (const control of [...sliders(), ...times()]) control.value = control.defaultValue;
  each = {};
  show();
  keep();
}

$("sliders").addEventListener("input", ({ target }) => {
  onlyLook(target);
  show(target);
});
for (const id of ["sliders", "from", "to", "fade"]) $(id).addEventListener("change", keep);
$("words").addEventListener("submit", (event) => {
  event.preventDefault();
  const text = $("text").value.replace(/[^\p{L}\p{N}' -]+/gu, " ").trim(); // other signs separate edits
  if (text) read(text);
});
$("undo").addEventListener("click", undo);
$("reset").addEventListener("click", reset);
addEventListener("keydown", (event) => {
  if (event.key !== "z" || !(event.ctrlKey || event.metaKey) || event.target.type === "number") return;
  event.preventDefault();
  undo();
});
