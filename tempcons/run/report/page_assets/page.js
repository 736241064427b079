"use strict";
(() => {
  const one = (selector, within = document) => within.querySelector(selector);
  const all = (selector, within = document) => [...within.querySelectorAll(selector)];
  const clamp = (value, low, high) => Math.min(high, Math.max(low, value));
  const videos = all("video"), play = one("#play"), scrubber = one("#scrubber");
  if (!play) return;
  const last = Number(scrubber.max), fps = Number(scrubber.dataset.fps);
  let frame = 0, playing = false;

  // --- one clock for all videos: the first one leads ---------------------------------------------------------

  // The middle of a frame's time, so that rounding can't land on its neighbour.
  const timeOf = (number) => (number + 0.5) / fps;

  function show(next) {
    frame = clamp(next, 0, last);
    scrubber.value = frame;
    one("#position").textContent = `frame ${frame} / ${last}`;
    for (const mark of all(".now")) {
      const frames = one("canvas", mark.parentElement).height;
      mark.hidden = frame >= frames;
      mark.style.top = `${(100 * (frame + 0.5)) / frames}%`;
    }
    all(".cursor").forEach((line) => ["x1", "x2"].forEach((end) => line.setAttribute(end, frame)));
    all(".wipe").forEach(drawWipe);
  }

  function seek(next) {
    show(next);
    videos.forEach((video) => seekTo(video, timeOf(frame)));
  }

  function jump(next) {
    playing = false;
    videos.forEach((video) => video.pause());
    play.textContent = "Play";
    seek(next);
  }

  function start() {
    playing = true;
    if (frame >= last) seek(0);
    for (const video of videos) {
      video.play().catch((error) => { if (error.name !== "AbortError") fail(error.message); });
    }
    play.textContent = "Pause";
    requestAnimationFrame(follow);
  }

  function follow() {
    if (!playing) return;
    const [leader, ...others] = videos;
    if (leader.ended) {
      show(last);
      return start();
    }
    leader.playbackRate = Number(one("#speed").value);
    others.forEach((video) => keepInStep(leader, video));
    show(Math.floor(leader.currentTime * fps + 1e-3));
    requestAnimationFrame(follow);
  }

  const toggle = () => (playing ? jump(frame) : start());

  function fail(reason) {
    playing = false;
    play.textContent = "Play";
    one("#problem").textContent = `This browser can't play the videos: ${reason}`;
    one("#problem").hidden = false;
  }

  // Where the pointer is on an element, as shares of its width and height.
  function placeOn(element, event) {
    const box = element.getBoundingClientRect();
    return { x: (event.clientX - box.left) / box.width, y: (event.clientY - box.top) / box.height };
  }

  function onDrag(element, move) {
    element.addEventListener("pointerdown", (event) => {
      element.setPointerCapture(event.pointerId);
      event.preventDefault();
      move(event);
    });
    element.addEventListener("pointermove", (event) => {
      if (element.hasPointerCapture(event.pointerId)) move(event);
    });
  }

  // --- x-t slices: an image for each video holds the slices of all rows next to each other -----------------------

  function drawSlice(figure, share) {
    const canvas = one(".slice canvas", figure), sheet = one(".sheet", figure), { width, height } = canvas;
    const row = Math.floor((share * sheet.naturalWidth) / width);
    canvas.getContext("2d").drawImage(sheet, row * width, 0, width, height, 0, 0, width, height);
  }

  function setUpSlices(wall) {
    let share = 0;
    const choose = (row) => {
      share = clamp(row, 0, 0.999);
      all(".slices figure", wall).forEach((figure) => drawSlice(figure, share));
      all(".row-line", wall).forEach((line) => (line.style.top = `${100 * share}%`));
    };
    all(".sheet", wall).forEach((sheet) => sheet.addEventListener("load", () => choose(share)));
    all(".row-line", wall).forEach((line) => onDrag(line, (event) => choose(placeOn(line.parentElement, event).y)));
    all(".slice canvas", wall).forEach((slice) => slice.addEventListener("click", (event) => {
      jump(Math.floor(placeOn(slice, event).y * slice.height));
    }));
    choose(Number(wall.dataset.row));
  }

  // --- wipe: drawn from the videos above, so it is always at their frame ----------------------------------------

  function drawWipe(wipe) {
    const canvas = one("canvas", wipe), pen = canvas.getContext("2d"), { width, height } = canvas;
    const named = (select) => one(`figure[data-name="${CSS.escape(select.value)}"] video`, wipe.closest(".wall"));
    const [left, right] = all("select", wipe).map(named), share = Number(one("input", wipe).value) / 100;
    if (left.readyState >= 2 && right.readyState >= 2) { // else the last picture stays until the seek has ended
      pen.drawImage(right, 0, 0, width, height);
      pen.drawImage(left, 0, 0, share * left.videoWidth, left.videoHeight, 0, 0, share * width, height);
    }
    one(".divider", wipe).style.left = `${100 * share}%`;
  }

  function setUpWipe(wipe) {
    wipe.addEventListener("input", () => drawWipe(wipe));
    onDrag(one(".stage", wipe), (event) => {
      one("input", wipe).value = 100 * placeOn(one(".stage", wipe), event).x;
      drawWipe(wipe);
    });
  }

  // --- wiring -------------------------------------------------------------------------------------------------------

  function onKey(event) {
    if (event.target.closest("input, select, button, summary, a") || event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.key === " ") toggle();
    else if (event.key === "ArrowLeft" || event.key === "ArrowRight") jump(frame + (event.key === "ArrowLeft" ? -1 : 1));
    else return;
    event.preventDefault();
  }

  for (const video of videos) {
    video.controls = false;
    const redraw = () => all(".wipe").forEach(drawWipe);
    ["loadeddata", "seeked", "canplay"].forEach((event) => video.addEventListener(event, redraw));
    // These events can come before the picture is there to be drawn, and a paused video sends no later one.
    const onPicture = () => {
      if (!playing) redraw();
      video.requestVideoFrameCallback?.(onPicture);
    };
    video.requestVideoFrameCallback?.(onPicture);
    video.addEventListener("error", () => fail(video.error.message || "unknown error"));
  }
  play.addEventListener("click", toggle);
  scrubber.addEventListener("input", () => jump(Number(scrubber.value)));
  document.addEventListener("keydown", onKey);
  all(".wall").forEach(setUpSlices);
  all(".wipe").forEach(setUpWipe);
  all(".charts svg").forEach((chart) => chart.addEventListener("click", (event) => {
    jump(Math.round(placeOn(chart, event).x * last));
  }));
  all(".legend input").forEach((box, variant) => box.addEventListener("change", () => {
    all(".charts svg").forEach((chart) => all("polyline", chart)[variant].classList.toggle("off", !box.checked));
  }));
  seek(0);
})();
