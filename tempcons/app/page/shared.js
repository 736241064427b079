// What all parts of the page use: the clip that is open, what the server says of it, and how to ask.

export const $ = (id) => document.getElementById(id);
export const ENDED = "The program has ended. Start it again: python -m tempcons.app";

export const open = { clip: null, state: {}, people: [] };

export async function ask(path, options) {
  const answer = await fetch(path, options);
  if (!answer.ok) throw Object.assign(new Error(await answer.text()), { status: answer.status });
  return answer;
}

export function complain(error) {
  const text = error instanceof TypeError ? ENDED : error?.message || error || "";
  $("problem").textContent = text;
  $("problem").hidden = !text;
}

export const clock = (seconds) => `${Math.floor(seconds / 60)}:${(seconds % 60).toFixed(1).padStart(4, "0")}`;
