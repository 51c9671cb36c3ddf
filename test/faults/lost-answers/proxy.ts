import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

/** What a proxy loses. Requests that change nothing, such as reads and dry runs, are not counted. */
export interface Loss {
  readonly part: 'request' | 'response';
  /** The number of the change, from 1. */
  readonly nth: number;
  /** Whether all later requests are lost too, as when the server stops. */
  readonly isOutage: boolean;
}

/** Forwards requests to a server, and closes the connection instead of passing on one request or response. */
export class LossyProxy {
  /** The changes that have arrived since {@link lose} was called, each as its method and path. */
  readonly changes: string[] = [];
  readonly #server = createServer((incoming, response) => {
    buffer(incoming).then(
      (body) => this.#forward(incoming, body, response),
      () => response.destroy(),
    );
  });
  readonly #target: string;
  readonly #afterChange: () => Promise<void>;
  #loss: Loss | undefined;
  #isDown = false;

  /** @param afterChange runs when the server has answered a change, before the client can send its next request */
  constructor(target: string, afterChange: () => Promise<void>) {
    this.#target = target;
    this.#afterChange = afterChange;
  }

  /** Returns its URL. */
  async start(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  lose(loss: Loss | undefined): void {
    this.changes.length = 0;
    this.#loss = loss;
  }

  /** Ends an outage. */
  heal(): void {
    this.#loss = undefined;
    this.#isDown = false;
  }

  stop(): void {
    this.#server.close().closeAllConnections();
  }

  #forward(incoming: IncomingMessage, body: Buffer, response: ServerResponse): void {
    const { method = 'GET', url = '', headers } = incoming;
    const isDryRun = url.includes('dry_run=true') || body.includes('"dry_run":true');
    const isChange = !this.#isDown && method !== 'GET' && !isDryRun;
    if (isChange) this.changes.push(`${method} ${url}`);

    const loss = isChange && this.changes.length === this.#loss?.nth ? this.#loss : undefined;
    const drop = () => {
      if (loss?.isOutage) this.#isDown = true;
      response.destroy();
    };
    if (this.#isDown || loss?.part === 'request') {
      drop();
      return;
    }

    const answer = async (answered: IncomingMessage) => {
      if (isChange) await this.#afterChange();
      if (loss) drop();
      // Chromium repeats a request by itself if a connection that it has reused is closed, which would hide the loss.
      else answered.pipe(response.writeHead(answered.statusCode ?? 502, { ...answered.headers, connection: 'close' }));
    };
    const outgoing = request(`${this.#target}${url}`, { method, headers, agent: false }, (each) => void answer(each));
    outgoing.on('error', () => response.destroy());
    response.on('close', () => outgoing.destroy());
    outgoing.end(body);
  }
}
