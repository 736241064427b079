// The camera. Its frames go to the server on this machine, and come back with the filters; the browser records these.

import { ENDED, openSocket, saveBlob, upload } from "./api.js";
import { $, create, formatTime, showBitmap } from "./dom.js";
import { showError, showMessage, whileBusy } from "./messages.js";
import { showResult } from "./results.js";
import { choices, emit, enter, formatPerson, on, setNotes, store } from "./store.js";

const SIZE = { width: 640, height: 480 }, JPEG_QUALITY = 0.9, DEFAULT_FPS = 30;
const MAX_IN_FLIGHT = 2; // one frame is edited while the next one travels; more would only add delay
const RECORDING = { videoBitsPerSecond: 8e6 };
const PROBLEMS = {
  NotAllowedError: "The browser doesn't allow the camera. Allow it in the address bar, and try again.",
  NotFoundError: "No camera was found.",
  NotReadableError: "The camera is in use by another program.",
};

let live = null; // {stream, socket}
let recorder = null;

export async function startCamera() {
  if (live) return;
  await whileBusy("Starting the camera…", async () => {
    const stream = await navigator.mediaDevices.getUserMedia({ video: SIZE }).catch((error) => {
      throw new Error(PROBLEMS[error.name] ?? `The camera can't be started: ${error.message}`);
    });
    if (live) return stopTracks(stream); // a second click was faster
    enter("camera");
    connect(stream);
  });
}

const stopTracks = (stream) => stream.getTracks().forEach((track) => track.stop());

function stopCamera() {
  if (!live) return;
  const { stream, socket } = live;
  live = null;
  recorder?.stop();
  stopTracks(stream);
  if (socket.readyState === WebSocket.CONNECTING) socket.onopen = () => socket.close(); // earlier, the browser reports an error
  else socket.close();
}

function connect(stream) {
  const socket = openSocket("/camera/edit"), own = (live = { stream, socket }), inFlight = [];
  let shown = Promise.resolve(), problem = ENDED; // the promise keeps the frames in order
  const fail = (message) => {
    if (live !== own) return;
    enter("start");
    showError(message);
  };
  socket.onmessage = ({ data }) => {
    if (typeof data === "string") {
      const { ready, error, notes } = JSON.parse(data);
      if (ready) emit("camera-face");
      if (notes) setNotes({ "": notes });
      problem = error ?? problem;
      return;
    }
    const sent = inFlight.shift();
    shown = shown.then(async () => live === own && showBitmap($("frame"), await createImageBitmap(data), sent));
  };
  socket.onclose = () => fail(problem);
  stream.getVideoTracks()[0].onended = () => fail("The camera was disconnected.");
  const canvas = create("canvas"), context = canvas.getContext("2d", { willReadFrequently: true });
  onEachFrame(stream, (image, width, height) => {
    if (socket.readyState !== WebSocket.OPEN || inFlight.length >= MAX_IN_FLIGHT) return;
    const person = store.showsOriginal ? "" : formatPerson(choices());
    inFlight.push({ person, capturedMs: performance.now() });
    if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, { width, height });
    context.drawImage(image, 0, 0);
    socket.send(JSON.stringify({ person, notes: true, image: canvas.toDataURL("image/jpeg", JPEG_QUALITY) })); // toBlob waits in a hidden tab
  });
}

// Frames must also come while the tab is hidden, for the clean view. A track processor delivers them; where there is none,
// as in Firefox, a worker sets the pace, because a hidden tab's own timers and frame callbacks stop.
async function onEachFrame(stream, handle) {
  if (window.MediaStreamTrackProcessor) {
    for await (const frame of new MediaStreamTrackProcessor({ track: stream.getVideoTracks()[0], maxBufferSize: 1 }).readable) {
      handle(frame, frame.displayWidth, frame.displayHeight);
      frame.close();
    }
    return;
  }
  const video = create("video", { srcObject: stream, muted: true, playsInline: true });
  await video.play();
  const ticker = new Worker("/page/ticker.js"), intervalMs = 1000 / (stream.getVideoTracks()[0].getSettings().frameRate || DEFAULT_FPS);
  ticker.onmessage = () => {
    if (!stream.active) return ticker.terminate();
    ticker.postMessage(intervalMs);
    handle(video, video.videoWidth, video.videoHeight);
  };
  ticker.postMessage(0);
}

// Recording

async function record() {
  $("record").disabled = true;
  const microphone = $("microphone").checked && (await navigator.mediaDevices.getUserMedia({ audio: true }).catch(() => null));
  $("record").disabled = false;
  if (microphone === null) showMessage("There is no access to a microphone, so the recording has no sound.");
  const stream = new MediaStream([...$("frame").captureStream().getTracks(), ...(microphone ? microphone.getTracks() : [])]);
  if (!live) return stopTracks(stream);
  const chunks = [], startedMs = performance.now();
  const showButton = () => ($("record").textContent = `Stop ${formatTime((performance.now() - startedMs) / 1000)}`);
  const timer = setInterval(showButton, 100);
  recorder = new MediaRecorder(stream, RECORDING);
  recorder.ondataavailable = ({ data }) => chunks.push(data);
  recorder.onstop = () => {
    clearInterval(timer);
    stopTracks(stream);
    recorder = null;
    Object.assign($("record"), { textContent: "Record", ariaPressed: false });
    saveRecording(new File(chunks, chunks[0]?.type.includes("mp4") ? "recording.mp4" : "recording.webm"));
  };
  recorder.start();
  $("record").ariaPressed = true;
  showButton();
}

async function saveRecording(file) {
  const result = await whileBusy("Saving the recording…", () => upload("/camera/recordings", file));
  if (result) showResult(result);
  else if (file.size) saveBlob(file, file.name); // as the browser made it, so that it isn't lost
}

$("record").addEventListener("click", () => (recorder ? recorder.stop() : record()));
addEventListener("beforeunload", (event) => recorder && event.preventDefault());
on("view", () => store.view !== "camera" && stopCamera());
