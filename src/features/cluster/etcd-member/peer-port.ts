import { get as getPlain, type IncomingMessage } from 'node:http';
import { get as getSecure, type RequestOptions } from 'node:https';
import { json } from 'node:stream/consumers';
import { sharedLookup } from './shared-lookup.ts';

// Requests to the port at which the members reach each other.

export interface Peer {
  /** Missing until the member has started. */
  readonly name?: string;
  readonly peerURLs: readonly string[];
  readonly isLearner?: boolean;
}

export const PEER_TIMEOUT_MS = 2000;

/** The status with which a gate refuses a request. etcd would take a 403 or a 410 to mean that it has been removed, and exit. */
export const NOT_ADMITTED = 401;

export class NotAdmittedError extends Error {}

/** Sends a GET on a new connection. The caller must consume the response. */
export function getFromPeer(url: string, options: RequestOptions = {}): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const get = url.startsWith('https:') ? getSecure : getPlain;
    const request = get(url, { timeout: PEER_TIMEOUT_MS, agent: false, lookup: sharedLookup, ...options }, resolve);
    request.on('timeout', () => request.destroy(new Error(`${url} does not respond`)));
    request.on('error', reject);
  });
}

/** Reads the response to /members, which etcd serves to other members. @throws NotAdmittedError among others */
export async function peersIn(response: IncomingMessage): Promise<Peer[]> {
  // etcd writes an empty list as `null`.
  if (response.statusCode === 200) return ((await json(response)) as Peer[] | null) ?? [];

  response.destroy();
  throw response.statusCode === NOT_ADMITTED ? new NotAdmittedError() : new Error(`status ${response.statusCode}`);
}
