// After `ippool setup server --restore`, keeps the agent from returning to the old service. A recovered service has a higher *rank* than
// the service that it replaces, and sends its rank in a response header; see server/succession/file.ts.
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { Readable } from 'node:stream';
import { RANK_HEADER } from '../../../api/values/succession.ts';
import type { Fetch, FetchResponse } from '../../../client/fetch.ts';
import { canLearnFrom } from '../../../client/known-nodes.ts';
import { apiErrorOf } from '../../../client/response.ts';
import { replaceFileSync } from '../../../base/process/replace-file.ts';
import { readyNodes } from './failover.ts';
import { type AgentNodes, successorPath } from './nodes.ts';
import { type AgentSettings, serversOf } from './settings.ts';

const UNAVAILABLE = 503;
const FIRST_SERVER_ERROR = 500;

/** Identifies the service that an operator has chosen, by a hash of the configured URLs and of the CA's certificate. */
export function connectionOf(settings: AgentSettings, ca: string | undefined): string {
  return hash('sha256', JSON.stringify([serversOf(settings), ca]));
}

/** Wraps `fetch`, and treats a service as unreachable once the agent has seen another service with a higher rank. */
export class SuccessorGuard {
  readonly #inner: Fetch;
  readonly #path: string;
  /** The saved rank is ignored once an operator has changed the connection. */
  readonly #connection: string;
  #rank: number;
  #savedRank: number;
  #nodes: AgentNodes | undefined;

  /** @param ca the CA's certificate, which `fetch` trusts */
  constructor(settings: AgentSettings, ca: string | undefined, fetch: Fetch) {
    this.#inner = fetch;
    this.#path = successorPath(settings);
    this.#connection = connectionOf(settings, ca);
    this.#rank = this.#savedRank = this.#read();
  }

  /** Makes the guard save each new rank, and move to the successor that a replaced service names. Only the running agent calls this. */
  steer(nodes: AgentNodes): void {
    this.#nodes = nodes;
  }

  readonly fetch: Fetch = async (url, init) => {
    const response = await this.#checked(url, init);
    if (response.status !== UNAVAILABLE || !canLearnFrom(url) || !this.#nodes) return response;
    const text = await response.text();
    const { code, details } = apiErrorOf(response, text);
    const successor = String(details.successor);
    if (code === 'service_replaced' && canLearnFrom(successor) && this.#nodes.isDirect(url)) {
      // Switch only if the successor is ready. Otherwise, keep asking the replaced service, which may name another successor later.
      const [ready] = await readyNodes([successor], this.#checked);
      if (ready !== undefined) this.#nodes.replace(ready);
    }
    return { ...response, text: () => Promise.resolve(text) };
  };

  readonly #checked: Fetch = async (url, init) => {
    const response = await this.#inner(url, init);
    const rank = Number(response.headers.get(RANK_HEADER.toLowerCase()));
    if (Number.isSafeInteger(rank) && canLearnFrom(url)) this.#rank = Math.max(this.#rank, rank);
    if (this.#nodes && this.#rank > this.#savedRank) this.#save();
    if (this.#rank === 0 || rank === this.#rank || !mustHaveRank(response)) return response;
    (response.body as Readable).destroy();
    throw new Error(
      `a recovered service has replaced this one. Connect this host to the recovered service; to stay with this one, delete ${this.#path} and restart the agent`,
    );
  };

  #read(): number {
    try {
      const { connection, rank } = JSON.parse(readFileSync(this.#path, 'utf8')) as Record<string, unknown>;
      return connection === this.#connection && Number.isSafeInteger(rank) ? Number(rank) : 0;
    } catch {
      return 0; // the service sends its rank again
    }
  }

  #save(): void {
    try {
      const text = JSON.stringify({ connection: this.#connection, rank: this.#rank });
      replaceFileSync(this.#path, `${text}\n`);
      this.#savedRank = this.#rank;
    } catch {
      // The next response triggers another attempt. An unwritable folder is already reported when the agent writes its other files.
    }
  }
}

/**
 * Whether a response should carry the rank header. Two kinds of error may lack it: those from a proxy, which have no request ID, and server
 * errors (5xx), because a service that is still loading may not know its rank.
 */
function mustHaveRank({ ok, status, headers }: FetchResponse): boolean {
  return ok || (status < FIRST_SERVER_ERROR && headers.get('x-request-id') !== null);
}
