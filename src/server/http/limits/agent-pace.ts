import type { ServerResponse } from 'node:http';
import { deferSlices, nextSlice } from '../../../base/timing/time-slicer.ts';
import type { RequestHandler } from '../send.ts';

const REPORT = /^\/api\/v1\/hosts\/[^/]+$/;
const FEED_OR_DETAILS = /^\/api\/v1\/hosts\/[^/]+\/(?:feed|sightings|guests)$/;
/** Maximum number of waiting requests. Further requests skip the pacing, and are subject only to the general load limits. */
export const MAX_WAITING = 4096;
/** A time slice admits one extra request for every 10 ms since the previous slice, because slices are rare on a busy node. */
const ADMIT_EVERY_MS = 10;
const MAX_PER_SLICE = 32;
/** How long newly arriving requests may postpone the next time slice of long-running work, in milliseconds. */
const MAX_DEFERRAL_MS = 50;

/**
 * Paces the reports and feed requests of agents, by admitting a few in each time slice. After a restart, all agents send them at once, and
 * a VM's start would otherwise have to wait for all that arrived before it.
 *
 * @param now returns milliseconds since any fixed time
 */
export function paceAgents(handler: RequestHandler, now = (): number => performance.now()): RequestHandler {
  const waiting = new Map<ServerResponse, () => void>();
  let lastSliceAt = 0;

  const admitAll = async (): Promise<void> => {
    while (waiting.size > 0) {
      lastSliceAt = now();
      await nextSlice();

      let room = Math.min(MAX_PER_SLICE, 1 + Math.floor((now() - lastSliceAt) / ADMIT_EVERY_MS));
      for (const [response, admit] of waiting) {
        waiting.delete(response);
        admit();
        if (!response.destroyed && --room === 0) break;
      }
    }
  };

  return (request, response) => {
    const isPaced = (request.method === 'PUT' ? REPORT : FEED_OR_DETAILS).test(request.url ?? '');
    if (!isPaced || waiting.size >= MAX_WAITING) return handler(request, response);

    const admitted = new Promise<void>((resolve) => waiting.set(response, resolve));
    if (waiting.size === 1) void admitAll();

    // Postpone long-running work, because Node accepts only one connection in each turn of the event loop, and more connections may be
    // waiting.
    if (now() - lastSliceAt < MAX_DEFERRAL_MS) deferSlices();
    return admitted.then(() => (response.destroyed ? undefined : handler(request, response)));
  };
}
