// The page's state, and the history of the user's choices. Other modules listen to its events:
// "view" (another file, the camera or the start page), "clip" (news from the server), "tiles", "edit", "notes",
// "commit" (an edit is finished), "compare", "frame" (the player moved) and "camera-face" (there is one for the tiles).

const STORAGE_KEY = "tempcons-page"; // in the storage of this tab alone; a reloaded page continues where it was
const MAX_STORED_STEPS = 200; // of the history; the storage is small
const MAX_RESHAPING = 3; // edits of the skin and the shape; more of them smear the mouth
export const EVERYBODY = "all";

export const store = {
  view: "start", // "start", "file" or "camera"
  clipId: null,
  clip: null, // the server's state of the open file
  tiles: new Map(), // by name
  who: "", // the place of the face whose edits are shown; "" for the only one; or EVERYBODY
  notes: {}, // warnings about the shown picture: lists of texts by place, and by tile
  showsOriginal: false,
  edit: blankEdit(),
};

// people: [{name, strength}] by place, the oldest first. trim, span: [first frame, end frame], or null for the default.
function blankEdit() {
  return { people: {}, trim: null, span: null, fade: 0.5 };
}

const events = new EventTarget();
export const emit = (type) => events.dispatchEvent(new Event(type));
export function on(types, listener) {
  for (const type of types.split(" ")) events.addEventListener(type, listener);
}

// People and their edits

export const places = () => (store.who === EVERYBODY ? store.clip.faces.map(({ place }) => place) : [store.who]);
export const choicesOf = (place) => store.edit.people[place] ?? [];
export const tileOf = ({ name }) => store.tiles.get(name);
export const wearers = (name) => places().filter((place) => choicesOf(place).some((choice) => choice.name === name));
// The edits that all of the shown people have.
export const choices = () => choicesOf(places()[0]).filter(({ name }) => wearers(name).length === places().length);
export const asksWho = () => Boolean(store.clip?.faces.length > 1 && !store.who);
export const currentFace = () => store.clip?.faces.find(({ place, chosen }) => chosen && place === places()[0]);
export const formatPerson = (list, place) => list.map(({ name, strength }) => `${name}:${strength}`).join("+") + (place ? `@${place}` : "");

// Change each person's own list, so that an edit for everybody keeps their other edits.
// The caller announces "edit" once all of its changes are made, so that no picture shows a half-made choice.
function updateChoices(update, where = places()) {
  for (const place of where) store.edit.people[place] = update(choicesOf(place));
}

// A style redraws the whole face, and so replaces the generator's other edits.
function conflict(first, second) {
  const isStyle = [first, second].some(({ group }) => group === "style");
  return (first.group && first.group === second.group) || (isStyle && first.has_run && second.has_run);
}

// Turn a tile on, and those that don't go with it off. Returns the tile that had to make room, if any.
export function turnOn(tile, where) {
  let dropped = null;
  updateChoices((before) => {
    const list = before.filter((choice) => choice.name !== tile.name && !conflict(tileOf(choice), tile));
    list.push({ name: tile.name, strength: Math.min(1, tile.high) });
    const reshaping = list.filter((choice) => tileOf(choice).reshapes);
    if (reshaping.length > MAX_RESHAPING) dropped = reshaping[0];
    return list.filter((choice) => choice !== dropped);
  }, where);
  return dropped && tileOf(dropped);
}

export const turnOff = (names, where) => updateChoices((list) => list.filter(({ name }) => !names.includes(name)), where);

export function setStrength(name, strength) {
  updateChoices((list) => list.map((choice) => (choice.name === name ? { name, strength } : choice)));
  emit("edit");
}

// Show somebody else's edits, or everybody's. That changes none of them.
export function setWho(who) {
  store.who = who;
  emit("edit");
  commit();
}

export function setNotes(notes) {
  if (JSON.stringify(notes) === JSON.stringify(store.notes)) return;
  store.notes = notes;
  emit("notes");
}

export const isPrompt = (tile) => tile.isAdded && !tile.is_filter && tile.group !== "style";

// A loaded filter is a tile for each of its parts, such as its glasses and its hair colour. They share one button.
export const partsOf = (tile) => (tile.parts.length ? tile.parts : [tile.name]);

export function addTiles(tiles) {
  for (const tile of tiles) store.tiles.set(tile.name, { ...(tileOf(tile) ?? { isAdded: true }), ...tile });
  emit("tiles");
}

// Times

export const frameCount = () => store.clip.times_s.length;
export const timeOf = (frame) => store.clip.times_s[frame] ?? store.clip.length_s;
export const trimmed = () => store.edit.trim ?? store.clip.defaultTrim;

// The edits and their span, as the parameters of a request.
export function editQuery() {
  const query = new URLSearchParams(), { people, span, fade } = store.edit;
  for (const [place, list] of Object.entries(people)) if (list.length) query.append("person", formatPerson(list, place));
  if (span?.[0] > 0) query.set("from", timeOf(span[0]));
  if (span && span[1] < frameCount()) query.set("to", timeOf(span[1]));
  if (span) query.set("fade", fade);
  return query;
}

// History

let past = [], future = [], present = JSON.stringify(store.edit);
export const canUndo = () => past.length > 0;
export const canRedo = () => future.length > 0;
export const canReset = () => editQuery().size > 0 || store.edit.trim !== null;

// Record a finished change as one step for undo.
export function commit() {
  const snapshot = JSON.stringify(store.edit);
  if (snapshot !== present) [past, future, present] = [[...past, present], [], snapshot];
  announce();
}

function travel(from, to) {
  if (!from.length) return;
  to.push(present);
  store.edit = JSON.parse((present = from.pop()));
  emit("edit");
  announce();
}

export const undo = () => travel(past, future);
export const redo = () => travel(future, past);

export function reset() {
  store.edit = blankEdit();
  emit("edit");
  commit();
}

function announce() {
  if (store.view === "file") {
    const { clipId, who, edit } = store, added = [...store.tiles.values()].filter(({ isAdded }) => isAdded);
    const { name, defaultTrim } = store.clip, history = { past: past.slice(-MAX_STORED_STEPS), future };
    sessionStorage.setItem(STORAGE_KEY, JSON.stringify({ clipId, name, who, edit, added, defaultTrim, history }));
  }
  emit("commit");
}

// Views

export const saved = () => JSON.parse(sessionStorage.getItem(STORAGE_KEY));
export const forgetSaved = () => sessionStorage.removeItem(STORAGE_KEY);

// Show a file or the camera, with a history of its own. Nothing carries over but the user's own filters and styles.
export function enter(view, { clipId = null, clip = null, who = "", edit = blankEdit(), added = [], history = { past: [], future: [] } } = {}) {
  for (const tile of store.tiles.values()) if (isPrompt(tile)) store.tiles.delete(tile.name);
  for (const tile of added) if (!tileOf(tile)) store.tiles.set(tile.name, tile);
  Object.assign(store, { view, clipId, clip, who, edit, notes: {} });
  [past, future, present] = [history.past, history.future, JSON.stringify(edit)];
  for (const type of ["view", "tiles", "edit"]) emit(type);
  if (clip) emit("clip");
  announce();
}
