// How the fake of Google Cloud writes its responses.
import type { Reply } from '../fake-server.ts';
import { Protocol } from './protocol.ts';

/** Links in responses begin with this, whatever the address of the API is. */
export const LINK = 'https://www.googleapis.com/compute/v1/projects/';

export const compute = new Protocol('@google-cloud/compute', 'google.cloud.compute.v1');

export function json(status: number, body: object): Reply {
  return { status, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
}

export function error(code: number, reason: string, message: string): Reply {
  return json(code, { error: { code, message, errors: [{ message, domain: 'global', reason }] } });
}
