import { createHash } from 'node:crypto';
import { type LostQuorum, lostQuorumIn } from '../../../base/lost-quorum.ts';
import { bodyWithLostQuorum, fetchFailureOf } from '../../../client/errors.ts';
import type { Fetch, FetchInit, FetchResponse } from '../../../client/fetch.ts';
import { SIGN_OF_LIFE_MS } from '../../../client/node-choice.ts';
import { apiErrorOf } from '../../../client/response.ts';
import type { TextLog } from '../../../base/text-log.ts';
import { sleep } from '../../../base/timing/retry.ts';
import { CONFLICT } from './refusals.ts';

/** How long one node may take to respond: twice as long as a node waits for its store. Milliseconds. */
const ATTEMPT_MS = 5000;
/** How many rounds of attempts a request gets while etcd may be electing a new leader. */
const ELECTION_ROUNDS = 6;
/** The pause between two of these rounds. */
const ELECTION_PAUSE_MS = 1000;
/**
 * How often an agent checks whether a preferred node is ready again, in milliseconds. Each host waits one to two times this long, depending
 * on a hash of its name.
 */
const RETURN_MS = 120_000;

/** Error codes that concern only one node, so another node may succeed. An error from a proxy has the code `unknown`. */
const ABOUT_THE_NODE: ReadonlySet<string> = new Set([
  'store_unavailable',
  'service_replaced',
  'loading',
  'overloaded',
  'foreign_origin',
  // Every node will reject the token too, but try them all, so that `ippool status` on any node names this host.
  'unauthorized',
  'unknown',
]);

export interface FailoverOptions {
  /** The URLs of the nodes, without a final slash. */
  readonly servers: readonly string[];
  readonly host: string;
  readonly fetch: Fetch;
  readonly log: TextLog;
  /** Milliseconds since any fixed time. */
  readonly now: () => number;
  /** Called when another node comes into use. */
  readonly onMove?: () => void;
  /** Adds the names that a node has left out. */
  readonly withNames?: (lost: LostQuorum, server: string) => LostQuorum;
}

interface Failure {
  /** The description of the failure, which includes the node's URL. */
  readonly reason: string;
  /** The node's error response. It is absent if the node has not responded. */
  readonly refusal?: { readonly code: string; readonly response: FetchResponse; readonly lacksQuorum?: true };
}

/**
 * Sends the requests of an agent to one node of a cluster, and moves to another when that node fails.
 *
 * A request that has failed is repeated although it may have taken effect, or may still do so. **That is safe only for the requests of
 * an agent**: a change of a VM carries its epoch, a report confirms holds by ID, and every node answers them from the latest state.
 *
 * A node that has lost its store keeps its feeds open, but refuses the agent's regular report. A move therefore ends the feed.
 */
export class Failover {
  readonly #options: FailoverOptions;
  #ranked: readonly string[];
  /** The nodes whose last request has failed, each with the reason. The oldest failure is first. */
  readonly #failed = new Map<string, string>();
  #server: string;
  #moved = new AbortController();
  #reviewedAt = 0;

  constructor(options: FailoverOptions) {
    this.#options = options;
    this.#ranked = rankNodes(options.servers, options.host);
    this.#server = this.#ranked[0] ?? '';
  }

  /** The node in use. */
  get server(): string {
    return this.#server;
  }

  /** Replaces the list of nodes. The node in use stays in use if it is still listed. */
  setServers(servers: readonly string[]): void {
    this.#ranked = rankNodes(servers, this.#options.host);
    for (const server of this.#failed.keys()) if (!servers.includes(server)) this.#failed.delete(server);
    if (!servers.includes(this.#server)) this.#use(this.#ranked[0] ?? '');
  }

  /** Sends a request to the nodes in turn. If all fail, it resolves with one of their refusals. @throws Error if none has responded */
  async fetch(path: string, init: FetchInit): Promise<FetchResponse> {
    if (this.#ranked.length === 1) return this.#sendToOnlyServer(path, init);
    void this.#review();

    const failures = new Map<string, Failure>();
    for (let round = 1; ; round++) {
      for (const server of this.#candidates()) {
        if (init.signal?.aborted) break;
        if (!this.#ranked.includes(server)) continue; // it has been dropped during an earlier attempt
        // Retry only the nodes that have answered, because a silent node would use up the time that the others need for their election.
        if ((round > 1 || failures.has(server)) && !failures.get(server)?.refusal) continue;

        const outcome = await this.#attempt(server, path, init);
        if (!('reason' in outcome)) return outcome;
        failures.set(server, outcome);
        if (init.signal?.aborted) break; // not the fault of this node
        this.#demote(server, outcome);
        if (outcome.refusal?.lacksQuorum) await this.#skipSilentNodes(failures);
      }

      const mayBeElecting = [...failures.values()].some(
        ({ refusal }) => refusal?.code === 'store_unavailable' && !refusal.lacksQuorum,
      );
      if (!mayBeElecting || round === ELECTION_ROUNDS || init.signal?.aborted) break;
      await sleep(ELECTION_PAUSE_MS, init.signal);
    }

    // Sort the failures, so that the error text stays the same between attempts. The agent logs a problem again whenever its text changes.
    const all = rankNodes([...failures.keys()], this.#options.host).flatMap((server) => failures.get(server) ?? []);
    const refusal = all.find((failure) => failure.refusal)?.refusal;
    if (refusal) return refusal.response;
    throw new Error(all.map(({ reason }) => reason).join('; '));
  }

  #demote(server: string, { reason }: Failure): void {
    this.#failed.delete(server);
    this.#failed.set(server, reason);
  }

  /**
   * Probes the untried nodes at once, instead of waiting for each in turn. They are probably off, but may also be a majority behind a
   * broken link. The next request tries the silent ones last.
   */
  async #skipSilentNodes(failures: Map<string, Failure>): Promise<void> {
    const probes = this.#ranked.map(async (server) => {
      if (failures.has(server)) return;
      await isReady(server, this.#options.fetch, SIGN_OF_LIFE_MS).catch((error: unknown) => {
        failures.set(server, { reason: `${server}: ${fetchFailureOf(error)}` });
      });
    });
    await Promise.all(probes);
    for (const [server, failure] of failures) if (!failure.refusal) this.#demote(server, failure);
  }

  /** Returns the nodes in the order to try them. Failed nodes come last, so that hanging nodes cannot use up every request's time. */
  #candidates(): string[] {
    const preferred = [...new Set([this.#server, ...this.#ranked])];
    return [...preferred.filter((server) => !this.#failed.has(server)), ...this.#failed.keys()];
  }

  /** Sends a request when only one node is known. There is no timeout per attempt, and errors are passed on unchanged. */
  async #sendToOnlyServer(path: string, init: FetchInit): Promise<FetchResponse> {
    const url = `${this.#server}${path}`;
    if (init.headers.Accept === 'application/json') return this.#options.fetch(url, init);
    const connection = new AbortController();
    const moved = this.#moved.signal;
    const signal = AbortSignal.any([connection.signal, ...(init.signal ? [init.signal] : [])]);
    const head = await this.#options.fetch(url, { ...init, signal });
    return head.ok ? { ...head, body: until(moved, head.body as AsyncIterable<Uint8Array>, connection) } : head;
  }

  async #attempt(server: string, path: string, init: FetchInit): Promise<FetchResponse | Failure> {
    const connection = new AbortController();
    const signal = AbortSignal.any([connection.signal, ...(init.signal ? [init.signal] : [])]);
    const timer = setTimeout(() => connection.abort(new Error(`no response in ${ATTEMPT_MS} ms`)), ATTEMPT_MS);

    try {
      const head = await this.#options.fetch(`${server}${path}`, { ...init, signal });
      if (head.ok && init.headers.Accept !== 'application/json') {
        this.#use(server);
        return { ...head, body: until(this.#moved.signal, head.body as AsyncIterable<Uint8Array>, connection) };
      }

      const text = await head.text(); // a node may also fail in the middle of its response
      const response = { ...head, text: () => Promise.resolve(text) };
      const error = head.ok || head.status === CONFLICT ? undefined : apiErrorOf(head, text);
      const lost = lostQuorumIn(error);
      if (error && lost) {
        const body = bodyWithLostQuorum(error, this.#options.withNames?.(lost, server) ?? lost);
        const named = { ...head, text: () => Promise.resolve(JSON.stringify(body)) };
        return {
          reason: `${server}: ${body.error}`,
          refusal: { code: error.code, response: named, lacksQuorum: true },
        };
      }
      if (error && ABOUT_THE_NODE.has(error.code)) {
        return { reason: `${server}: ${error.message}`, refusal: { code: error.code, response } };
      }

      // Switch only if the current node has failed. A late response from a former node is no reason to switch back.
      if (this.#failed.has(this.#server)) this.#use(server);
      return response;
    } catch (error) {
      return { reason: `${server}: ${fetchFailureOf(error)}` };
    } finally {
      clearTimeout(timer);
    }
  }

  #use(server: string): void {
    const { log, now, onMove } = this.#options;
    this.#failed.delete(server);
    if (server === this.#server || !this.#ranked.includes(server)) return;
    const reason = this.#failed.get(this.#server);
    if (reason === undefined) log.info(`Moved from ${this.#server} to ${server}`);
    else log.warn(`Moved to ${server} after a failure of ${reason}`);
    this.#server = server;
    this.#reviewedAt = now();
    this.#moved.abort();
    this.#moved = new AbortController();
    onMove?.();
  }

  /**
   * Switches back to a preferred node once it is ready again. Otherwise, the last node of a rolling restart would be left without agents.
   */
  async #review(): Promise<void> {
    const { host, fetch, now } = this.#options;
    if (Math.abs(now() - this.#reviewedAt) < RETURN_MS * (1 + fractionOf(host))) return;
    this.#reviewedAt = now();
    const current = this.#server;
    const [better] = await readyNodes(this.#ranked.slice(0, this.#ranked.indexOf(current)), fetch);
    if (better !== undefined && this.#server === current) this.#use(better);
  }
}

/**
 * Sorts the nodes by a host's preference, using rendezvous hashing. The hosts spread evenly over the nodes, also when a node fails. When a
 * node is added, only the hosts that prefer the new node move.
 */
export function rankNodes(servers: readonly string[], host: string): string[] {
  return servers.toSorted((a, b) => fractionOf(`${host} ${a}`) - fractionOf(`${host} ${b}`));
}

/** Returns the nodes that are ready to store changes, in their original order. */
export async function readyNodes(servers: readonly string[], fetch: Fetch): Promise<string[]> {
  const answers = await Promise.all(servers.map((server) => isReady(server, fetch, ATTEMPT_MS).catch(() => false)));
  return servers.filter((_, index) => answers[index]);
}

/** @throws Error if the node does not answer in time */
async function isReady(server: string, fetch: Fetch, limitMs: number): Promise<boolean> {
  const response = await fetch(`${server}/readyz`, {
    method: 'GET',
    headers: {},
    signal: AbortSignal.timeout(limitMs),
  });
  await response.text();
  return response.ok;
}

/** A hash from 0 to 1. */
function fractionOf(text: string): number {
  return createHash('sha256').update(text).digest().readUIntBE(0, 6) / 2 ** 48;
}

/** Forwards a stream until the signal is aborted, and then closes the connection and ends without an error. */
async function* until(
  signal: AbortSignal,
  body: AsyncIterable<Uint8Array>,
  connection: AbortController,
): AsyncGenerator<Uint8Array, void> {
  const close = () => connection.abort();
  if (signal.aborted) close();
  signal.addEventListener('abort', close);
  try {
    yield* body;
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    signal.removeEventListener('abort', close);
  }
}
