import type { Server } from '../../support/server.ts';
import { Client } from '../client.ts';
import { Latencies, type Latency } from '../latency.ts';
import type { Run } from './worker.ts';

const CREATED = 201;
/** Shared, because several loads may call one cluster. */
let nextVm = 0;

export interface HttpCount extends Latency {
  readonly done: number;
  readonly failed: number;
  readonly seconds: number;
}

/** The callers of several nodes, all in one process: it has less overhead than one for each node. */
export class HttpLoad {
  readonly #servers: readonly Server[];

  constructor(servers: readonly Server[]) {
    this.#servers = servers;
  }

  /** Every caller allocates for a new VM as soon as it has a response, for `seconds`. */
  async run({ callers, seconds }: Run): Promise<HttpCount> {
    const count = { done: 0, failed: 0 };
    const latencies = new Latencies();
    const began = performance.now();
    const end = began + seconds * 1000;
    await new Promise<void>((resolve, reject) => {
      let open = this.#servers.length * callers;
      const ask = (client: Client) => client.send(nextVm++);
      const answered = (client: Client, status: number, milliseconds: number) => {
        if (status === CREATED) count.done++;
        else count.failed++;
        latencies.add(milliseconds);
        if (performance.now() < end) {
          ask(client);
          return;
        }
        client.close();
        if (--open === 0) resolve();
      };
      for (const { url } of this.#servers) {
        for (let n = 0; n < callers; n++) Client.open(new URL(url), answered, reject).then(ask, reject);
      }
    });
    return { ...count, ...latencies.summary(), seconds: (performance.now() - began) / 1000 };
  }
}
