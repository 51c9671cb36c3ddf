import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import type { Server } from '../../support/server.ts';
import { call } from '../data/scenario.ts';

export type Request = readonly [method: string, path: string, body?: object];

interface Answer {
  readonly status: number;
  readonly body: Record<string, unknown>;
}

/** Sends requests to a release, and keeps what it was told. */
export class Client {
  readonly told: (Answer & { readonly request: Request })[] = [];
  readonly #server: Server;

  constructor(server: Server) {
    this.#server = server;
  }

  async send(...request: Request): Promise<Answer> {
    const answer = await call(this.#server.url, ...request);
    this.told.push({ request, ...answer });
    return answer;
  }

  async must(...request: Request): Promise<Answer['body']> {
    const { status, body } = await this.send(...request);
    assert.ok(status < 300, `${JSON.stringify(request)}: ${JSON.stringify(body)}`);
    return body;
  }

  /** Pauses the server while the requests arrive, so that it decides all of them before any is durable. */
  async together(...requests: Request[]): Promise<void> {
    const { hostname, port, host } = new URL(this.#server.url);
    const sockets = requests.map(() => connect(Number(port), hostname));
    for (const socket of sockets) {
      // The server accepts only one connection in each turn of its event loop.
      socket.write(`GET /livez HTTP/1.1\r\nHost: ${host}\r\n\r\n`);
      await once(socket, 'data');
      socket.pause();
    }
    this.#server.child.kill('SIGSTOP');
    await delay(20);
    for (const [index, [method, path, body]] of requests.entries()) {
      const json = body ? JSON.stringify(body) : '';
      const type = body ? `Content-Type: application/json\r\nContent-Length: ${json.length}\r\n` : '';
      sockets[index]!.write(
        `${method} /api/v1${path} HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n${type}\r\n${json}`,
      );
      await delay(5);
    }
    this.#server.child.kill('SIGCONT');
    for (const [index, response] of (await Promise.all(sockets.map((socket) => text(socket)))).entries()) {
      const body = JSON.parse(/^\{.*\}/ms.exec(response)?.[0] ?? '{}') as Answer['body'];
      this.told.push({ request: requests[index]!, status: Number(response.split(' ')[1]), body });
    }
  }
}
