// @ts-check
// Loaded into a process of `soak` or `commands`, which runs with --expose-gc. It answers each message with one of its own.
const { now } = Date;
const { setInterval, clearInterval } = globalThis;
/** @type {Map<unknown, () => void>} */
const periodic = new Map();
let aheadMs = 0;

Date.now = () => now() + aheadMs;
Object.assign(globalThis, {
  /** @param {() => void} work @param {number} ms */
  setInterval(work, ms) {
    const timer = setInterval(work, ms);
    periodic.set(timer, work);
    return timer;
  },
  /** @param {NodeJS.Timeout} timer */
  clearInterval(timer) {
    periodic.delete(timer);
    clearInterval(timer);
  },
});

/** Moves the wall clock forward, and runs all periodic work once. @param {number} ms @returns {number} */
function skip(ms) {
  aheadMs += ms;
  for (const work of [...periodic.values()]) work();
  return aheadMs;
}

/** Includes the buffers, which hold the allocations. @returns {number} */
function liveBytes() {
  // The second collection waits until the buffers of the first have been freed.
  globalThis.gc?.();
  globalThis.gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

process.on('message', (message) => process.send?.(message === 'heap' ? liveBytes() : skip(Number(message))));
process.channel?.unref();
