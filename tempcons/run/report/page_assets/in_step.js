"use strict";
// Videos in step with one that leads: on the pages of runs, and on the local page.

const FAR_S = 1;

// Catches up by playing faster or slower: a seek in a video that plays stops its picture.
function keepInStep(leader, video, shift = 0) {
  const behind = leader.currentTime + shift - video.currentTime;
  if (Math.abs(behind) > FAR_S) return seekTo(video, leader.currentTime + shift);
  video.playbackRate = leader.playbackRate * Math.min(2, Math.max(0.5, 1 + 2 * behind));
}

// One seek at a time for each video: Chromium can stop decoding for good when seeks overtake each other.
const overdue = new Map();

function seekTo(video, time) {
  const waits = overdue.has(video);
  if (!video.seeking && !waits) return void (video.currentTime = time);
  overdue.set(video, time);
  if (waits) return;
  const next = () => {
    const newest = overdue.get(video);
    overdue.delete(video);
    seekTo(video, newest);
  };
  video.addEventListener("seeked", next, { once: true });
}
