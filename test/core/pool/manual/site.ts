import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, createServer, type IncomingMessage, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { declaredPosition } from '../../../../src/core/pool/allocation/declaration.ts';
import { SearchOrigin } from '../../../../src/core/engine/commit/search-origin.ts';
import type { Reducers } from '../../../../src/core/store/reducers.ts';
import type { Store } from '../../../../src/core/store/store.ts';
import { Random } from '../../../faults/random.ts';
import { createTestApp, NOW, type TestApp } from '../../../support/app.ts';
import { cniBody, cniResultOf } from '../../../support/cni-body.ts';

export interface Storage {
  /** The number of nodes that share the data. */
  readonly nodes: number;
  /** Creates a node's store, at each of its starts. */
  readonly storeOf: (reducers: Reducers, node: number) => Store;
}

export interface Call {
  /** The method and the path. A path without a leading slash is below /api/v1/. */
  readonly route: string;
  readonly body?: object;
  readonly headers?: Readonly<Record<string, string>>;
}

export type Json = ReturnType<typeof JSON.parse>;

/** The real service in this process, with a simulated clock. Its nodes take turns. */
export class Site {
  readonly #storage: Storage;
  readonly #random: Random;
  readonly #nodes: { app: TestApp; store: Store; refusing: Set<string> }[] = [];
  readonly #agent = new Agent({ keepAlive: true });
  readonly #server = createServer({ keepAliveTimeout: 0 }, (incoming, response) =>
    this.#nodes[this.#turn]!.app.handler(incoming, response),
  );
  #turn = 0;

  constructor(storage: Storage, seed: number) {
    this.#storage = storage;
    this.#random = new Random(seed);
  }

  async start(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    for (let node = 0; node < this.#storage.nodes; node++) await this.restart(node);
  }

  async restart(node = this.#turn): Promise<void> {
    await this.#stop(node);
    // Each node has its own random numbers, so that the timing between nodes does not change a run.
    const numbers = new Random(this.#random.below(2 ** 32));
    const pool = new AddressSpace();
    const random = () => numbers.next();
    const searchOrigin = this.#storage.nodes > 1 ? new SearchOrigin(pool, random) : undefined;
    let store!: Store;
    const storeOf = (reducers: Reducers) => (store = this.#storage.storeOf(reducers, node));
    const app = await createTestApp({ pool, random, searchOrigin, storeOf, hasNetbox: true });
    searchOrigin?.moveAll();
    this.#nodes[node] = { app, store, refusing: new Set() };
  }

  /** Goes on to the next node, lets it catch up, and ends what has expired. @param now seconds since the start */
  async turnTo(now: number): Promise<void> {
    this.#turn = (this.#turn + 1) % this.#nodes.length;
    for (const { app } of this.#nodes) app.clock.now = NOW + 1000 * now;
    const { app, store } = this.#nodes[this.#turn]!;
    await store.barrier();
    await app.networks.sweep({ actor: 'ippool', requestId: 'expiry' });
  }

  /** The allocations and reservations on the current node. Listing them through the API would double the time of a step. */
  get stored() {
    const networks = [...this.#nodes[this.#turn]!.app.pool.networks];
    return {
      allocations: networks.flatMap((network) =>
        Array.from(network.allocations(), ({ offset, vm_id, nic, attributes }) => {
          const { mac, host, missing_since: missingSince } = attributes;
          return {
            ip: network.ipAt(offset),
            vm_id,
            nic,
            mac,
            host,
            missingSince,
            position: declaredPosition(attributes),
          };
        }),
      ),
      reservations: networks.flatMap((network) =>
        Array.from(network.reservations.values(), ({ kind, owner, first }) => ({
          ...owner,
          kind,
          ips: [network.ipAt(first)],
        })),
      ),
    };
  }

  /** The names of the networks that have refused a VM on the current node since its start. */
  get refusingNetworks(): ReadonlySet<string> {
    return this.#nodes[this.#turn]!.refusing;
  }

  /** Notes each network in which a call has found no address for a VM. */
  noteRefusals(call: Call, response: Json): void {
    const { app, refusing } = this.#nodes[this.#turn]!;
    // An error of CNI does not name the network. If the call names several, an agent serves them, so their refusals do not matter.
    if (response.details === 'pool_exhausted') refusing.add((call.body as Json).ipam.network[0]);

    const errors: Json[] = response.results?.flatMap(({ error }: Json) => error ?? []) ?? [response];
    for (const { code, details } of errors) {
      if (code === 'pool_exhausted' && details.vm_id) refusing.add(app.pool.network(details.network).settings.name!);
    }
  }

  async send({ route, body, headers }: Call): Promise<{ isOk: boolean; body: Json }> {
    const [method, path = ''] = route.split(' ');
    const sent = request({
      method,
      agent: this.#agent,
      host: '127.0.0.1',
      port: (this.#server.address() as AddressInfo).port,
      path: path.startsWith('/') ? path : `/api/v1/${path}`,
      headers: { ...headers, ...(body && { 'Content-Type': 'application/json' }) },
    });
    const isCni = path.startsWith('/cni/');
    const [response] = (await once(sent.end(isCni ? cniBody(body) : JSON.stringify(body)), 'response')) as [
      IncomingMessage,
    ];
    const answer = await text(response);
    return { isOk: response.statusCode! < 300, body: isCni ? cniResultOf(answer) : JSON.parse(answer || '{}') };
  }

  /** Sends a request that must succeed. */
  async ask(route: string, body?: object): Promise<Json> {
    const response = await this.send({ route, body });
    if (!response.isOk) assert.fail(`${route}: ${JSON.stringify(response.body)}`);
    return response.body;
  }

  async close(): Promise<void> {
    this.#agent.destroy();
    this.#server.close();
    for (const node of this.#nodes.keys()) await this.#stop(node);
  }

  async #stop(node: number): Promise<void> {
    const { app, store } = this.#nodes[node] ?? {};
    app?.feed.close();
    await app?.syncs.close();
    await app?.executor.close();
    await store?.close();
  }
}
