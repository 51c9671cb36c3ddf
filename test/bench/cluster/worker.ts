import { randomBytes, randomInt } from 'node:crypto';
import pg from 'pg';
import { TokenTable } from '../../../src/core/access/token-table.ts';
import { firstHost, parseCidr } from '../../../src/base/net/cidr.ts';
import { PoolError } from '../../../src/base/errors.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { isPoolEvent } from '../../../src/core/pool/reducer.ts';
import { SearchOrigin } from '../../../src/core/engine/commit/search-origin.ts';
import { Clock } from '../../../src/core/engine/time/clock.ts';
import { useCases } from '../../../src/server/use-cases.ts';
import { EtcdClient } from '../../../src/features/cluster/etcd/client.ts';
import { EtcdEngine } from '../../../src/features/cluster/etcd/engine.ts';
import { thisProcess } from '../../../src/base/process/process-identity.ts';
import { LogStore } from '../../../src/features/cluster/log/store.ts';
import { reducersOf } from '../../support/reducers.ts';
import { Applier } from '../../../src/core/engine/commit/applier.ts';
import { feedOf } from '../../support/feed.ts';

// A process of the cluster benchmark: writes to etcd directly, or as a node without its HTTP server.

export interface Order {
  /** `plain`: a transaction of two keys per request. `rows`: the same in PostgreSQL. `service`: the same as a node. */
  readonly kind: 'plain' | 'rows' | 'service';
  readonly endpoints: readonly string[];
  readonly prefix: string;
  readonly cidr: string;
  readonly node: string;
}

export interface Run {
  readonly callers: number;
  /** Ends earlier if the network is full. */
  readonly seconds: number;
}

export interface Count {
  done: number;
  conflicts: number;
  failed: number;
  /** The slowest request, milliseconds. */
  worst: number;
  seconds: number;
}

let next = 0;

/** Allocates addresses until it is closed. */
interface Place {
  readonly node: string;
  readonly allocate: (vm: string) => Promise<unknown>;
  /** Number of conflicts so far. */
  readonly conflicts: { count: number };
  readonly close: () => Promise<void>;
}

let place: Place | undefined;

async function work(message: Order | Run): Promise<Count | 'ready'> {
  if ('kind' in message) {
    await place?.close();
    place = await open(message);
    return 'ready';
  }
  if (!place) throw new Error('an order comes first');
  place.conflicts.count = 0;
  const counted = await measure(place, message);
  return { ...counted, conflicts: place.conflicts.count };
}

async function open(order: Order): Promise<Place> {
  if (order.kind === 'rows') return { node: order.node, conflicts: { count: 0 }, ...(await rows(order)) };
  const client = new EtcdClient({ endpoints: order.endpoints, now: () => Date.now(), timeoutMs: 5000 });
  const conflicts = { count: 0 };
  const { node } = order;
  if (order.kind === 'service') return { node, conflicts, ...(await service(order, client, conflicts)) };
  const close = () => {
    client.close();
    return Promise.resolve();
  };
  return { node, conflicts, allocate: plain(order, client), close };
}

async function measure({ node, allocate }: Pick<Place, 'node' | 'allocate'>, { callers, seconds }: Run) {
  const count = { done: 0, failed: 0, worst: 0 };
  const began = performance.now();
  const end = began + seconds * 1000;
  let isFull = false;
  const caller = async () => {
    while (performance.now() < end && !isFull) {
      const sent = performance.now();
      try {
        await allocate(`${node}-${next++}`);
        count.done++;
      } catch (error) {
        if (error instanceof PoolError && error.code === 'pool_exhausted') isFull = true;
        else if (count.failed++ === 0) process.stderr.write(`${String(error)}\n`);
      }
      count.worst = Math.max(count.worst, performance.now() - sent);
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
  return { ...count, seconds: (performance.now() - began) / 1000 };
}

function plain({ prefix }: Order, client: EtcdClient): (vm: string) => Promise<unknown> {
  return (vm) => {
    const ip = `${prefix}ip/${vm}`;
    const owner = `${prefix}vm/${vm}`;
    return client.txn({
      compare: [ip, owner].map((key) => ({ target: 'CREATE', result: 'EQUAL', key, create_revision: 0 })),
      success: [
        { request_put: { key: ip, value: Buffer.from(vm.padEnd(200)) } },
        { request_put: { key: owner, value: Buffer.from(vm) } },
      ],
      failure: [],
    });
  };
}

/** As an application writes two rows, with a connection for each caller. */
async function rows({ endpoints: [connectionString = ''], node }: Order) {
  const pool = new pg.Pool({ connectionString, max: 64, idleTimeoutMillis: 0 });
  await pool.query(
    `CREATE TABLE ip_${node} (ip text PRIMARY KEY, vm text); CREATE TABLE vm_${node} (vm text PRIMARY KEY)`,
  );
  const allocate = async (vm: string) => {
    const client = await pool.connect();
    await client.query('BEGIN');
    await client.query(`INSERT INTO ip_${node} VALUES ($1, $2)`, [`ip-${vm}`, vm]);
    await client.query(`INSERT INTO vm_${node} VALUES ($1)`, [vm]);
    await client.query('COMMIT');
    client.release();
  };
  return { allocate, close: () => pool.end() };
}

/** A node without its HTTP server, wired as in compose.ts. */
async function service({ prefix, cidr: text, node }: Order, client: EtcdClient, conflicts: { count: number }) {
  const pool = new AddressSpace(randomInt(2 ** 32));
  const scatter = new SearchOrigin(pool, Math.random);
  const reducers = reducersOf(pool);
  const engine = new EtcdEngine(client, prefix);
  const store = new LogStore({
    engine,
    node,
    self: thisProcess(),
    reducers,
    overtaken: (events) => {
      conflicts.count++;
      scatter.overtaken(events.filter(isPoolEvent));
    },
    fatal: (error) => {
      throw error;
    },
    log: () => undefined,
    retentionMs: () => 86_400_000,
    now: () => Date.now(),
    clock: () => performance.now(),
    word: () => randomBytes(8).toString('hex'),
  });
  const clock = new Clock(
    () => Date.now(),
    () => performance.now(),
  );
  const { allocations, networks } = useCases({
    pool,
    tokens: new TokenTable(),
    reducers,
    position: () => '',
    store,
    feed: feedOf(store),
    clock,
    random: Math.random,
  });
  const applier = new Applier(reducers, scatter);
  await store.open((delivered) => applier.apply(delivered));
  scatter.moveAll();
  const scope = { actor: 'bench', requestId: 'r' };
  const cidr = parseCidr(text);
  if (!cidr) throw new Error(text);
  if (!pool.find('default')) {
    await networks.add(scope, { cidr, gateway: { family: cidr.family, value: firstHost(cidr) } }, 'default');
  }
  return {
    allocate: (vm_id: string) =>
      allocations.allocate(scope, { network: 'default', owner: { vm_id, nic: '' }, attributes: {} }),
    close: () => store.close(),
  };
}

process.on('message', (message: Order | Run) => {
  work(message).then(
    (response) => process.send?.(response),
    (error: unknown) => {
      process.stderr.write(`${String(error)}\n`);
      process.exit(1);
    },
  );
});
process.on('disconnect', () => process.exit());
