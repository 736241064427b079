// Small functions for the document.

export const $ = (id) => document.getElementById(id);

// Create an element with properties and children. Strings become text, never markup.
export function create(tag, properties = {}, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
}

export function createSvg(tag, attributes = {}, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

export const icon = (name) => createSvg("svg", {}, createSvg("use", { href: `#i-${name}` }));
export const setIcon = (button, name) => button.querySelector("use").setAttribute("href", `#i-${name}`);

// Draw a bitmap on a canvas of its size, free it, and announce it by the event "drawn".
export function showBitmap(canvas, bitmap, detail) {
  const { width, height } = bitmap;
  if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, { width, height });
  canvas.getContext("2d", { alpha: false }).drawImage(bitmap, 0, 0);
  bitmap.close();
  canvas.dispatchEvent(new CustomEvent("drawn", { detail }));
}

// Call a function with each file that is chosen in an input, even with the same file again.
export function onFile(input, handle) {
  input.addEventListener("change", () => {
    const [file] = input.files;
    input.value = "";
    if (file) handle(file);
  });
}

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
export const clamp = (value, low, high) => Math.min(high, Math.max(low, value));

export function formatTime(seconds) {
  const tenths = Math.round(10 * seconds);
  return `${Math.floor(tenths / 600)}:${((tenths % 600) / 10).toFixed(1).padStart(4, "0")}`;
}
