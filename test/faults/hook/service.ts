import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { Client } from '../../../src/client/client.ts';
import { HostWait } from '../../../src/core/host-lists/host-wait.ts';
import { matches } from '../../../src/core/store/history.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { type AppOptions, createTestApp, NOW, type TestApp } from '../../support/app.ts';

export const HISTORY_MS = 30 * 86_400_000;

/** The real server behind one URL, with a simulated clock. Its data is a list of events, which a test can copy or lose. */
export class Service {
  /** The stored events. A backup is a copy of them. */
  events = [];
  now = NOW;
  url = '';
  client: Client;
  #app: TestApp;
  readonly #network: AppOptions;
  readonly #listener = createServer((request, response) => this.#app.handler(request, withoutRetries(response)));

  constructor(network: AppOptions) {
    this.#network = network;
  }

  async open(): Promise<void> {
    await this.restartWith([]);
    await once(this.#listener.listen(0, '127.0.0.1'), 'listening');
    this.url = `http://127.0.0.1:${this.#listener.address().port}`;
    this.client = new Client({ server: this.url });
  }

  close(): void {
    this.#listener.close().closeAllConnections();
  }

  /** @param waitFor as `serve --wait-for` */
  async restartWith(backup, waitFor: readonly string[] = []): Promise<void> {
    const store = new MemoryStore();
    const commit = store.commit.bind(store);
    store.commit = (events) => {
      this.events.push(...events);
      return commit(events);
    };
    store.history.search = (query) => this.#search(query);

    this.events = [];
    this.#app = await createTestApp({ ...this.#network, store, hostWait: new HostWait(waitFor) });
    this.#app.pass(this.now - NOW);
    for (const event of backup) await store.commit([event]);
  }

  /** Restarts with all data, from which the hosts have already been heard. */
  async restart(waitFor: readonly string[]): Promise<void> {
    await this.restartWith(this.events, waitFor);
    this.#app.hostWait.skip();
  }

  pass(ms: number): void {
    this.now += ms;
    this.#app.pass(ms);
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
