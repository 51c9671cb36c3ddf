import type { IncomingMessage, ServerResponse } from 'node:http';
import { deferSlices, Lane } from '../../time-slicer.ts';

type Handler = (request: IncomingMessage, response: ServerResponse) => unknown;

const REPORT = /^\/api\/v1\/hosts\/[^/]+$/;
const FEED = /^\/api\/v1\/hosts\/[^/]+\/feed$/;

/**
 * Admits the reports of agents, and their requests for feeds, as one long job. After a restart, all agents send them at once, and a
 * VM's start would otherwise wait for every one that has arrived before it.
 */
export function paceAgents(handler: Handler): Handler {
  const lane = new Lane();
  return (request, response) => {
    if (!(request.method === 'PUT' ? REPORT : FEED).test(request.url ?? '')) return handler(request, response);
    // Node accepts one connection in each turn of the event loop, so turns must be short while more may be waiting.
    deferSlices();
    return lane.turn().then(() => (response.destroyed ? undefined : handler(request, response)));
  };
}
