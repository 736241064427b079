// Requests to the server. A failed one throws an Error with the server's message, and with its HTTP status.

import { create } from "./dom.js";

export const ENDED = "The program has ended. Start it again: tempcons app";

let instance = null; // identifies the start of the program that served this page
let handleRestart = null;
export const onRestart = (handle) => (handleRestart = handle);

export async function request(path, options) {
  const response = await fetch(path, options).catch(() => {
    throw new Error(ENDED);
  });
  const answering = response.headers.get("X-Instance"); // null if another program answers, such as a proxy
  instance ??= answering;
  if (answering && answering !== instance) {
    handleRestart?.();
    handleRestart = null; // other requests notice it too
    await new Promise(() => {}); // the caller's state is void, so it never goes on
  }
  if (!response.ok) throw Object.assign(new Error(await response.text()), { status: response.status });
  return response;
}

export const get = async (path) => (await request(path)).json();
export const post = async (path, body) => (await request(path, { method: "POST", body })).json();
export const upload = (path, file, query = {}) => post(`${path}?${new URLSearchParams({ name: file.name, ...query })}`, file);
export const openSocket = (path) => new WebSocket(`ws://${location.host}${path}`);

// Save a response under the name that the server gives it. Unlike a link, this throws if the request fails.
export async function download(path) {
  const response = await request(path);
  const name = decodeURIComponent(response.headers.get("Content-Disposition").split("UTF-8''")[1]);
  saveBlob(await response.blob(), name);
  return name;
}

export function saveBlob(blob, name) {
  const link = create("a", { href: URL.createObjectURL(blob), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
