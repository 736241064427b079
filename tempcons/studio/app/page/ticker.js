// A worker that answers each message after that many milliseconds. Its timers keep their pace in a hidden tab.

onmessage = ({ data: ms }) => setTimeout(() => postMessage(null), ms);
