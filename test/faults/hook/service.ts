import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { Client } from '../../../src/client/client.ts';
import { matches } from '../../../src/core/store/history.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { type AppOptions, createTestApp, NOW, type TestApp } from '../../support/app.ts';
import { seededRandom } from '../../support/site.ts';

export const HISTORY_MS = 30 * 86_400_000;
const STALLS = { senderOn: (socket) => ({ refresh: () => undefined, hasGivenUp: () => socket.hasLeft }) };

/** The real server with a simulated clock, and no setting but its network. Its data is a list of events, which a test can copy or lose. */
export class Service {
  /** The stored events. A backup is a copy of them. */
  events = [];
  now = NOW;
  url = '';
  adminToken: string | undefined;
  client: Client;
  /** Whether a proxy answers in the server's place. */
  isDown = false;
  /** Whether requests are kept for {@link runStalled}, and their senders give up. */
  isStalled = false;
  /** The number of requests so far. */
  requests = 0;
  readonly #stalled: Request[] = [];
  #app: TestApp;
  readonly #network: AppOptions;
  readonly #random = seededRandom();
  /** Earlier ones stay open, so that the kernel cannot give their ports to the next. */
  readonly #listeners: Server[] = [];
  readonly #hostTokens = new Map<string, string>();

  constructor(network: AppOptions) {
    this.#network = network;
  }

  async open(): Promise<void> {
    await this.restartWith([]);
    await this.takeNewUrl();
  }

  close(): void {
    for (const listener of this.#listeners) listener.close().closeAllConnections();
  }

  async takeNewUrl(): Promise<void> {
    const listener = createServer((request, response) => {
      this.requests++;
      request.socket.hasLeft = request.headers['x-has-left'] !== undefined;
      if (this.isDown) response.writeHead(403).end();
      else if (this.isStalled) void this.#keep(request).then(() => response.writeHead(503).end('ippool retry 1000\n'));
      else void this.#app.handler(request, withoutRetries(response));
    });
    this.#listeners.push(listener);
    await once(listener.listen(0, '127.0.0.1'), 'listening');
    this.url = `http://127.0.0.1:${listener.address().port}`;
    this.client = new Client({ server: this.url, token: this.adminToken });
  }

  async #keep(request: IncomingMessage): Promise<void> {
    const { method, url } = request;
    const headers = { ...request.headers, 'x-has-left': 'true' };
    this.#stalled.push(new Request(this.url + url, { method, headers, body: (await text(request)) || undefined }));
  }

  /** Carries out the requests whose senders have left. */
  async runStalled(): Promise<void> {
    for (const request of this.#stalled.splice(0)) await (await fetch(request)).text();
  }

  /** Returns the secret of a host's own token, which it creates first if necessary. */
  async tokenOf(name: string): Promise<string> {
    this.adminToken ??= (await this.client.tokens.create({ name: 'admin', role: 'admin' })).secret;
    this.client = new Client({ server: this.url, token: this.adminToken });
    if (!this.#hostTokens.has(name)) {
      this.#hostTokens.set(name, (await this.client.tokens.create({ name, role: 'allocator', own: true })).secret);
    }
    return this.#hostTokens.get(name);
  }

  /** Starts on a copy of the data. The operator has recreated the tokens that it lacks. */
  async restartWith(copy, { isRestore = false } = {}): Promise<void> {
    const tokens = this.events.filter((event) => event.type === 'token_added' && !copy.includes(event));
    // Only a clean stop leaves the data with its record of that.
    const doubts = copy === this.events ? this.#app.doubts.openAt(this.now) : 'all';
    const store = new MemoryStore();
    const commit = store.commit.bind(store);
    store.commit = (events) => {
      this.events.push(...events);
      return commit(events);
    };
    store.history.search = (query) => this.#search(query);

    this.events = [];
    this.#app = await createTestApp({ ...this.#network, store, random: this.#random, stalls: STALLS });
    this.#app.pass(this.now - NOW);
    for (const event of [...copy, ...tokens]) await store.commit([event]);
    if (isRestore) await store.commit(this.#app.reducers.afterRestore(this.now));
    await this.#app.hostNotes.open();
    if (copy.length > 0) this.#app.doubts.raise(this.#app.hostWait.isOn ? 'all' : doubts);
  }

  /** The hosts that `ippool status` names. */
  async awaited(): Promise<string[]> {
    return (await this.client.summary()).host_wait?.hosts ?? [];
  }

  /** Lets the background job of renumberings make a pass. */
  async runRenumberings(): Promise<void> {
    this.pass(10_000);
    await this.#app.renumberingJob.run();
  }

  pass(ms: number): void {
    this.now += ms;
    this.#app.pass(ms);
  }

  setClockBack(ms: number): void {
    this.now -= ms;
    this.#app.clock.now -= ms;
  }

  /** The events that have not expired, as a cluster keeps them. */
  get history() {
    return this.events.filter(({ at }) => at > this.now - HISTORY_MS);
  }

  async *#search(query) {
    for (const [index, event] of [...this.history.entries()].reverse()) {
      if (matches(query, event)) yield await Promise.resolve({ id: String(index + 1), event });
    }
  }
}

/** Nothing changes while a hook waits here, so a refusal asks for a pause that is too long, and the hook gives up at once. */
function withoutRetries(response: ServerResponse): ServerResponse {
  const setHeader = response.setHeader.bind(response);
  response.setHeader = (name, value) => setHeader(name, name.toLowerCase() === 'retry-after' ? '1000' : value);
  return response;
}
