import { Agent, request } from 'node:http';
import { cpuMicroseconds } from './machine.ts';
import type { BenchServer } from './servers.ts';

/** One keep-alive connection to a server, for responses of any size. */
export class Door {
  readonly #server: BenchServer;
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });

  constructor(server: BenchServer) {
    this.#server = server;
  }

  async post(path: string, body: object): Promise<void> {
    await this.call('POST', path, JSON.stringify(body));
  }

  async get(path: string): Promise<void> {
    await this.call('GET', path);
  }

  /** All requests must succeed, except one in a thousand, because random addresses may collide. */
  async bulk(requests: readonly object[]): Promise<void> {
    const text = await this.call('POST', '/allocations/bulk', JSON.stringify({ requests }));
    const { failed } = JSON.parse(text.toString()) as { failed: number };
    if (failed > requests.length / 1000) throw new Error(`${failed} of a bulk failed`);
  }

  /** CPU microseconds of the server during some work. */
  async cpuOf(work: () => Promise<unknown>): Promise<number> {
    const before = cpuMicroseconds(this.#server.pid);
    await work();
    return cpuMicroseconds(this.#server.pid) - before;
  }

  close(): void {
    this.#agent.destroy();
  }

  /** @returns the body. @throws Error for another status than 2xx */
  call(method: string, path: string, body?: string, more: Record<string, string> = {}): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const { token } = this.#server;
      const headers = {
        ...more,
        ...(token !== undefined && { Authorization: `Bearer ${token}` }),
        ...(body !== undefined && { 'Content-Type': 'application/json', 'Content-Length': Buffer.byteLength(body) }),
      };
      const call = request(`${this.#server.url}/api/v1${path}`, { method, agent: this.#agent, headers }, (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.once('error', reject);
        response.once('end', () => {
          const bytes = Buffer.concat(chunks);
          if ((response.statusCode ?? 500) < 300) resolve(bytes);
          else reject(new Error(`${method} ${path}: ${response.statusCode} ${bytes.toString().slice(0, 200)}`));
        });
      });
      call.once('error', reject);
      call.end(body);
    });
  }
}
