// All tiles together are one stop of the Tab key. The arrows, Home and End move among them.

import { $ } from "./dom.js";

const visibleTiles = () => [...$("tiles").querySelectorAll(".tile:not([hidden])")];
let current = null;

export function keepOneTabStop() {
  const tiles = visibleTiles(), stop = tiles.includes(current) ? current : tiles[0];
  for (const tile of tiles) tile.tabIndex = tile === stop ? 0 : -1;
}

// The tile in the first other row among some, that is nearest to the current one's column.
function inNextRow(tiles) {
  const top = tiles.find((tile) => tile.offsetTop !== current.offsetTop)?.offsetTop;
  const distance = (tile) => Math.abs(tile.offsetLeft - current.offsetLeft);
  return tiles.filter((tile) => tile.offsetTop === top).sort((first, second) => distance(first) - distance(second))[0];
}

$("tiles").addEventListener("focusin", ({ target }) => {
  current = target;
  keepOneTabStop();
});
$("tiles").addEventListener("keydown", (event) => {
  const tiles = visibleTiles(), index = tiles.indexOf(current);
  const targets = {
    ArrowLeft: tiles[index - 1],
    ArrowRight: tiles[index + 1],
    ArrowUp: inNextRow(tiles.slice(0, index).reverse()),
    ArrowDown: inNextRow(tiles.slice(index)),
    Home: tiles[0],
    End: tiles.at(-1),
  };
  if (!(event.key in targets) || event.altKey || event.metaKey) return;
  targets[event.key]?.focus();
  event.preventDefault();
  event.stopPropagation(); // elsewhere, the arrows step through the video
});
