// The time span in which the edit shows.

import { $, open } from "./shared.js";

export const ends = () => [open.state.times_s[0], open.state.times_s.at(-1)];

// When the edit shows, in seconds of the file; without what is left to the clip's own ends.
export function span() {
  if (!open.state.whole || open.state.photo) return {};
  const [first, last] = ends(), found = {};
  const at = (id) => Number((first + ($(id).value / 1000) * (last - first)).toFixed(2));
  if ($("from").value > 0) found.from = at("from");
  if ($("to").value < 1000) found.to = at("to");
  if (Object.keys(found).length) found.fade = Number($("fade").value) || 0;
  return found;
}
