// The clean view: only the camera's edited frames, for OBS. It needs no access to the camera itself.

import { openSocket } from "./api.js";
import { $, showBitmap } from "./dom.js";

const RECONNECT_MS = 1000;

function connect() {
  const socket = openSocket(`/camera/watch${location.search}`); // a token outlasts a restart of the server
  let shown = Promise.resolve(); // keeps the frames in order
  socket.onmessage = ({ data }) => {
    shown = shown.then(async () => {
      if (data.size) showBitmap($("frame"), await createImageBitmap(data));
      else $("frame").getContext("2d").reset(); // the camera is off
    });
  };
  socket.onclose = () => setTimeout(connect, RECONNECT_MS);
}

connect();
