import { once } from 'node:events';
import { Agent, type IncomingMessage, request } from 'node:http';
import { reconnectPauseMs } from '../../../src/features/hypervisors/agent/follower.ts';
import { backoffMs, sleep } from '../../../src/base/timing/retry.ts';

const REPORT_MS = 30_000;
const COMPLETE = '"complete":true}';

export interface Host {
  readonly name: string;
  readonly token: string;
  /** Its own address in the network. */
  readonly address: string;
  /** When it sends its periodic report, as a share of the period. */
  readonly phase: number;
}

/** Makes the requests of an agent, at the same times and on connections of its own, but only counts the bytes of its feed. */
export class StandIn {
  bytes = 0;
  /** How many of its feeds have been complete. */
  completions = 0;
  readonly #url: string;
  readonly #host: Host;
  readonly #bodyOf: (() => Buffer) | undefined;
  readonly #sockets = new Agent({ keepAlive: true, timeout: 5000 });
  readonly #stopped = new AbortController();
  #isConnected = false;

  /** @param bodyOf the request for a feed, with the digests. Without it, this is an agent of version 0.1.0 */
  constructor(url: string, host: Host, bodyOf: (() => Buffer) | undefined) {
    this.#url = url;
    this.#host = host;
    this.#bodyOf = bodyOf;
    void this.#run();
    void this.#keepReporting();
  }

  disconnect(): void {
    this.#sockets.destroy();
  }

  stop(): void {
    this.#stopped.abort();
    this.disconnect();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopped;
    for (let failures = 0; !signal.aborted;) {
      try {
        await this.#follow();
        failures = 0;
      } catch {
        failures = this.#isConnected ? 1 : failures + 1;
        this.#isConnected = false;
      }
      await sleep(
        this.#bodyOf ? reconnectPauseMs(this.#host.name, failures) : backoffMs(failures + 1, 100, 3000),
        signal,
      );
    }
  }

  async #follow(): Promise<void> {
    await this.#report();
    let feed = this.#bodyOf && (await this.#send('POST', '/feed', this.#bodyOf()));
    if (!feed || feed.statusCode === 405) {
      feed?.resume();
      feed = await this.#send('GET', '/feed');
    }
    let tail: string | undefined = '';
    feed.on('data', (piece: Buffer) => {
      this.bytes += piece.length;
      if (tail === undefined) return;
      // Each line is a chunk of its own, so a piece ends where a line does.
      tail = tail.slice(-COMPLETE.length) + piece.toString('latin1', Math.max(0, piece.length - COMPLETE.length - 1));
      if (!tail.includes(COMPLETE)) return;
      tail = undefined;
      this.#isConnected = true;
      this.#report().then(
        () => this.completions++,
        () => this.disconnect(),
      );
    });
    await succeeded(feed);
  }

  async #keepReporting(): Promise<void> {
    const { signal } = this.#stopped;
    for (await sleep(this.#host.phase * REPORT_MS, signal); !signal.aborted; await sleep(REPORT_MS, signal)) {
      if (this.#isConnected) await this.#report().catch(() => this.disconnect());
    }
  }

  async #report(): Promise<void> {
    await succeeded(await this.#send('PUT', '', JSON.stringify(reportOf(this.#host))));
  }

  #send(method: string, path: string, body?: string | Buffer): Promise<IncomingMessage> {
    const { name, token } = this.#host;
    const headers = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' };
    return new Promise((resolve, reject) => {
      this.#stopped.signal.throwIfAborted();
      const url = `${this.#url}/api/v1/hosts/${name}${path}`;
      request(url, { method, headers, agent: this.#sockets }, resolve).on('error', reject).end(body);
    });
  }
}

export function reportOf({ address }: Host) {
  return { bindings: [{ networks: ['default'] }], problems: [], confirmed: [], addresses: [address] };
}

async function succeeded(response: IncomingMessage): Promise<void> {
  await once(response.resume(), 'end');
  if (response.statusCode !== 200) throw new Error(`The service responded with ${response.statusCode}`);
}
