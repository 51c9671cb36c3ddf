import { lookup } from 'node:dns';
import type { LookupFunction } from 'node:net';

/** The callbacks that wait for each running lookup. */
const waiting = new Map<string, Parameters<LookupFunction>[2][]>();

/**
 * Resolves a name as `dns.lookup` does, but joins a running lookup of that name. A process runs only two lookups at a time, and cannot
 * cancel one. If a dead member's name takes seconds to fail, the retries would queue up without end, ahead of the living members' names.
 */
export const sharedLookup: LookupFunction = (name, options, callback) => {
  const key = JSON.stringify([name, options]);
  const running = waiting.get(key);
  if (running) {
    running.push(callback);
    return;
  }

  const callbacks = [callback];
  waiting.set(key, callbacks);
  lookup(name, options, (...result) => {
    waiting.delete(key);
    for (const each of callbacks) each(...result);
  });
};
