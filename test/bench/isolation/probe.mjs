// Loaded into a server before anything else. It answers the messages of `ask` in ../servers.ts:
//
//     block   the longest turn of the event loop since the previous message, in CPU milliseconds of the main thread
//     gc      the share of the turn of the previous `block` that the garbage collector took, 0 to 1, by the wall clock
//     heap    the bytes that are in use after a garbage collection, including array buffers
//     used    the same without a garbage collection
//     peak    by how many bytes the memory in use has exceeded the previous `heap` or `used`, at most
//
// CPU time, unlike the delay of a timer, does not grow on a busy machine. Linux updates it at least every 4 ms.
import { openSync, readSync } from 'node:fs';
import { performance, PerformanceObserver } from 'node:perf_hooks';
import process from 'node:process';
import { setInterval } from 'node:timers';
import { getHeapStatistics } from 'node:v8';

const schedstat = openSync('/proc/thread-self/schedstat', 'r');
const bytes = new Uint8Array(32);

function cpuMilliseconds() {
  readSync(schedstat, bytes, 0, bytes.length, 0);
  return Number.parseInt(String.fromCharCode(...bytes), 10) / 1e6;
}

let previous = cpuMilliseconds();
let previousAt = performance.now();
const NO_TURN = { cpu: 0, from: 0, until: 1 };
let longest = NO_TURN;
let reported = NO_TURN;
let collections = [];
const observer = new PerformanceObserver((list) => collections.push(...list.getEntries()));
let timer;
let collected;
let peak = 0;

function usedBytes() {
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
  return heap + external;
}

function sample() {
  const [now, at] = [cpuMilliseconds(), performance.now()];
  if (now - previous > longest.cpu) longest = { cpu: now - previous, from: previousAt, until: at };
  [previous, previousAt] = [now, at];
  if (collected !== undefined) peak = Math.max(peak, usedBytes() - collected);
}

process.on('message', (question) => {
  if (question === 'heap' || question === 'used') {
    if (question === 'heap') globalThis.gc();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    [collected, peak] = [usedBytes(), 0];
    process.send(heapUsed + arrayBuffers);
    return;
  }
  if (question === 'peak') {
    process.send(peak);
    return;
  }
  if (question === 'gc') {
    const { from, until } = reported;
    const during = collections.filter(({ startTime }) => startTime >= from && startTime < until);
    process.send(during.reduce((sum, { duration }) => sum + duration, 0) / (until - from));
    collections = [];
    return;
  }
  if (!timer) observer.observe({ entryTypes: ['gc'] });
  timer ??= setInterval(sample, 1).unref(); // not before the first question, because it costs CPU time
  sample();
  process.send(longest.cpu);
  [reported, longest] = [longest, NO_TURN];
});
process.channel.unref();
