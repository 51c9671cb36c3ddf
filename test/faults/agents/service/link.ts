import type { Readable } from 'node:stream';
import type { Fetch, FetchInit, FetchResponse } from '../../../../src/client/client.ts';
import type { Process, Stage } from '../stage.ts';
import type { Service, ServiceRun } from './service.ts';

/** `refusing` and `silent` are partitions; `flaky` drops, delays, and repeats; with `foreign`, something else answers. */
export type Weather = 'fine' | 'flaky' | 'refusing' | 'silent' | 'foreign';

/** What a proxy, another server, or the service under an unknown name may answer. */
const FOREIGN_ANSWERS = [
  [404, '<html>Not Found</html>'],
  [403, '<html>Forbidden</html>'],
  [400, 'The plain HTTP request was sent to HTTPS port'],
  [403, '{"error":"Host ippool.test is refused","code":"foreign_origin"}'],
  [404, '{"error":"Route not found","code":"route_not_found"}'],
  [200, '{}'],
] as const;

/** The usual timeout of a request, as in src/features/hypervisors/agent/connect.ts; milliseconds. */
export const TIMEOUT_MS = 15_000;

const timeouts = new WeakMap<AbortSignal, number>();

/** Replaces `AbortSignal.timeout`, whose timer would be a real one. The link that gets the signal applies its limit. */
export function timeoutSignal(ms: number): AbortSignal {
  const { signal } = new AbortController();
  timeouts.set(signal, ms);
  return signal;
}

/** The client's end of one request. */
interface Caller {
  readonly process: Process | undefined;
  respond(response: FetchResponse): void;
  fail(cause: string): void;
}

const NOBODY: Caller = { process: undefined, respond: () => undefined, fail: () => undefined };

/** The network between one machine and the service. */
export class Link {
  weather: Weather = 'fine';
  /** Whether the agent must ask for all names, as one of version 0.1.0 does. */
  refusesDigests = false;
  /** The ID of a VM about which every answer is lost. */
  unanswered: string | undefined;
  /** How many names its feeds have carried. */
  sentNames = 0;
  readonly #stage: Stage;
  readonly #service: Service;
  readonly #name: string;
  readonly #token: (() => string | undefined) | undefined;
  /** Each delivers a request that is stuck on its way. */
  readonly #stuck = new Set<() => void>();
  /** Each closes a feed. */
  readonly #feeds = new Set<() => void>();
  /** The callers that wait for a response, or for a piece of a feed that has been sent. */
  readonly #waiting = new Set<Pick<Caller, 'process'>>();

  constructor(stage: Stage, service: Service, name: string, token?: () => string | undefined) {
    this.#token = token;
    this.#stage = stage;
    this.#service = service;
    this.#name = name;
  }

  get isWorking(): boolean {
    return this.weather === 'fine' && this.#service.run !== undefined && !this.isRefused;
  }

  /** Whether the service does not know the machine's token. */
  get isRefused(): boolean {
    const token = this.#token?.();
    return token !== undefined && !this.#service.ledger.knowsToken(token);
  }

  get hasStuck(): boolean {
    return this.#stuck.size > 0;
  }

  /** A request that was dropped keeps its caller waiting until its time limit, even after the faults have stopped. */
  get isBusy(): boolean {
    return [...this.#waiting].some(({ process }) => !process?.isKilled);
  }

  fetchFor(process: Process | undefined): Fetch {
    return (url, init) =>
      new Promise((resolve, reject) => {
        const { time } = this.#stage;
        const waiter = { process };
        this.#waiting.add(waiter);
        const timeout = setTimeout(
          () => {
            this.#waiting.delete(waiter);
            reject(new Error('the request has timed out'));
          },
          (init.signal && timeouts.get(init.signal)) ?? TIMEOUT_MS,
        );
        const end = (settle: () => void) => {
          this.#waiting.delete(waiter);
          clearTimeout(timeout);
          time.after(process, 1, settle);
        };
        this.#send(url, init, {
          process,
          respond: (response) => end(() => resolve(response)),
          fail: (cause) => end(() => reject(new Error(cause))),
        });
      });
  }

  /** Lets the requests arrive that are stuck. */
  deliverStuck(): void {
    for (const deliver of [...this.#stuck]) deliver();
  }

  closeFeeds(): void {
    for (const close of [...this.#feeds]) close();
  }

  #send(url: string, sent: FetchInit, caller: Caller): void {
    const stage = this.#stage;
    if (this.weather === 'refusing') return caller.fail('no route to host');
    if (this.weather === 'silent') return;
    if (this.weather === 'foreign') {
      const [status, text] = stage.random.pick(FOREIGN_ANSWERS);
      stage.note('detail', `${this.#describe(url, sent)} -> ${status} ${text} (foreign)`);
      const head = { ok: status === 200, status, statusText: '', headers: new Map<string, string>() };
      return caller.respond({ ...head, body: undefined, text: async () => text });
    }
    if (this.unanswered !== undefined && url.includes(this.unanswered)) {
      return this.#arrive(url, sent, { ...caller, respond: () => caller.fail('the connection was reset') }, '');
    }
    // The service answers an unknown method with 405, as some proxies answer the POST.
    const init = this.refusesDigests && isFeed(url) && sent.method === 'POST' ? { ...sent, method: 'PATCH' } : sent;
    const fates = ['dropped', 'unanswered', 'delayed', 'delayed', 'repeated', 'answered late'] as const;
    const fate = this.weather === 'flaky' && !isFeed(url) && stage.chance(0.5) ? stage.random.pick(fates) : undefined;
    if (!fate) return this.#arrive(url, init, caller, '');
    stage.count(`request: ${fate}`);
    stage.note('detail', `${this.#describe(url, init)} will be ${fate}`);
    const lose = () => (stage.chance(0.7) ? caller.fail('the connection was reset') : undefined);
    const later = (to: Caller) => {
      const deliver = () => this.#stuck.delete(deliver) && this.#arrive(url, init, to, ' (late)');
      this.#stuck.add(deliver);
      stage.time.after(undefined, stage.between(10, stage.random.pick([1000, 5000, 30_000, 600_000])), deliver);
    };
    if (fate === 'dropped') {
      lose();
    } else if (fate === 'unanswered') {
      this.#arrive(url, init, { ...NOBODY, respond: lose, fail: lose }, '');
    } else if (fate === 'answered late') {
      const respond = (response: FetchResponse) =>
        stage.time.after(undefined, stage.between(100, 6000), () => caller.respond(response));
      this.#arrive(url, init, { ...caller, respond }, '');
    } else if (fate === 'repeated') {
      this.#arrive(url, init, caller, '');
      later(NOBODY);
    } else {
      // A proxy may give up on a request, and deliver it nevertheless.
      if (stage.chance(0.5)) lose();
      later(caller);
    }
  }

  #arrive(url: string, init: FetchInit, caller: Caller, remark: string): void {
    const stage = this.#stage;
    const { run } = this.#service;
    if (!run) return caller.fail('the connection was refused');
    const reset = () => caller.fail('the connection was reset');
    run.connections.add(reset);
    const answer = async () => {
      await stage.wait(1, run.process);
      const id = this.#service.nextRequestId();
      if (remark === '' && init.body?.includes('"reason":"start"')) this.#service.starts.add(id);
      const headers = { ...init.headers, 'X-Request-Id': id };
      const response = await run.fetch(url, { ...init, headers });
      const { ok, status, statusText } = response;
      const text = ok && isFeed(url) ? undefined : await response.text();
      run.connections.delete(reset);
      const refusal = ok ? '' : (JSON.parse(text ?? '') as { error: string }).error;
      const line = `${this.#describe(url, init)}${remark} -> ${status} ${refusal}`;
      stage.note('detail', line);
      if (status === 500) stage.fail('500', line);
      const body = text === undefined ? this.#relay(response.body as Readable, run, caller, init.signal) : undefined;
      caller.respond({ ok, status, statusText, headers: response.headers, body, text: async () => text ?? '' });
    };
    stage.spawn(answer());
  }

  /** Passes a feed on to the agent's process, in order. In a partition, it stalls. */
  #relay(source: Readable, run: ServiceRun, { process }: Caller, signal?: AbortSignal): AsyncIterable<Uint8Array> {
    const stage = this.#stage;
    const pieces: Uint8Array[] = [];
    let state: 'open' | 'ended' | 'broken' = 'open';
    let wake: () => void = () => undefined;
    const close = () => {
      if (state === 'open') state = 'broken';
      this.#feeds.delete(close);
      run.connections.delete(close);
      stage.time.after(run.process, 0, () => source.destroy());
      wake();
    };
    this.#feeds.add(close);
    run.connections.add(close);
    signal?.addEventListener('abort', close);
    source.on('error', close);
    source.on('data', (piece: Uint8Array) => {
      this.sentNames +=
        Buffer.from(piece)
          .toString()
          .match(/"ip":"[^"]+","name"/g)?.length ?? 0;
      pieces.push(piece);
      wake();
    });
    source.on('end', () => {
      state = 'ended';
      close();
    });
    const weather = () => this.weather;
    const waiting = this.#waiting;
    const waiter = { process };
    return (async function* () {
      for (;;) {
        if (pieces.length === 0 && state === 'open') await new Promise<void>((resolve) => (wake = resolve));
        waiting.add(waiter);
        await stage.wait(weather() === 'flaky' && stage.chance(0.3) ? stage.between(1, 4000) : 1, process);
        while (weather() === 'silent' && !signal?.aborted) await stage.wait(1000, process);
        waiting.delete(waiter);
        if (signal?.aborted || ['refusing', 'foreign'].includes(weather())) {
          throw new Error('the connection was closed');
        }
        if (pieces.length > 0) yield Buffer.concat(pieces.splice(0));
        else if (state === 'broken') throw new Error('the connection was reset');
        else if (state !== 'open') return;
      }
    })();
  }

  #describe(url: string, { method, headers, body = '' }: FetchInit): string {
    const path = url.slice(url.indexOf('/api/v1') + '/api/v1'.length);
    const epoch = headers['X-Epoch'] === undefined ? '' : ` epoch ${headers['X-Epoch']}`;
    return `${this.#name}: ${method} ${path}${epoch} ${body}`;
  }
}

function isFeed(url: string): boolean {
  return url.endsWith('/feed');
}
