// Loaded into a server that runs under callgrind, about a hundred times slower than usual. Its timers are slowed to match. Otherwise it
// would close connections in the middle of a measurement, and its periodic work would be counted for very few requests.
import { Server } from 'node:http';

const FACTOR = 100;
const MAX_DELAY_MS = 2 ** 31 - 1;

for (const name of ['setTimeout', 'setInterval']) {
  const original = globalThis[name];
  globalThis[name] = (callback, ms = 0, ...args) => original(callback, Math.min(ms * FACTOR, MAX_DELAY_MS), ...args);
}

// The monotonic clock must match the timers, or the server would take each late timer for a stall.
const now = performance.now.bind(performance);
performance.now = () => now() / FACTOR;

const { listen } = Server.prototype;
Server.prototype.listen = function (...args) {
  for (const limit of [
    'timeout',
    'keepAliveTimeout',
    'headersTimeout',
    'requestTimeout',
    'connectionsCheckingInterval',
  ])
    this[limit] *= FACTOR;
  return listen.apply(this, args);
};
