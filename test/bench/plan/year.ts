import { Client } from '../../../src/client/client.ts';
import type { PoolEvent } from '../../../src/pool/events/events.ts';
import { AddressSpace } from '../../../src/pool/address-space.ts';
import { Journal } from '../../../src/store/journal/journal.ts';
import { reducersOf } from '../../support/reducers.ts';
import type { Servers } from '../servers.ts';
import { type Spread, spreadOf } from '../spread.ts';

const YEAR_MS = 365 * 86_400_000;
const NETWORKS = 10;
/** Addresses that are allocated in turn, and then released in turn. */
const VMS = 2000;

export interface Read {
  readonly name: string;
  /** Milliseconds. */
  readonly time: Spread;
}

/** Times requests for the use over time, on a server whose history has a year of changes. */
export async function readYear(servers: Servers, changes: number, rounds: number): Promise<Read[]> {
  const [data, begin] = [servers.makeFolder(), Date.now() - YEAR_MS];
  await writeYear(data, begin, changes);
  const server = await servers.start('ippool', { pin: false, data });
  const client = new Client({ server: server.url });
  await client.networks.get('net-0');
  const from = new Date(begin).toISOString();
  const byHour = async () => {
    const { steps } = await client.networks.usage('net-0', { from, step: 'hour' });
    const counted = steps.reduce((sum, { added, released }) => sum + added + released, 0);
    if (counted !== changes / NETWORKS) throw new Error(`${counted} of ${changes / NETWORKS} changes were counted`);
  };
  const reads: Read[] = [];
  for (const [name, count, call] of [
    ['the first after a start', 1, byHour],
    ['a network by hour', rounds, byHour],
    ['all by tenant and day', rounds, () => client.usage({ by: 'tenant', from, step: 'day' })],
    ['a forecast', rounds, () => client.networks.forecast('net-0')],
  ] as const) {
    const times: number[] = [];
    while (times.length < count) {
      const before = performance.now();
      await call();
      times.push(performance.now() - before);
    }
    reads.push({ name, time: spreadOf(times) });
  }
  await server.stop();
  return reads;
}

async function writeYear(dir: string, begin: number, changes: number): Promise<void> {
  const reducers = reducersOf(new AddressSpace());
  const origin = { at: begin, actor: 'bench', request_id: 'bench' };
  const journal = new Journal({
    dir,
    reducers,
    requireExisting: false,
    accept: () => undefined,
    fatal: (error) => {
      throw error;
    },
    log: () => undefined,
    now: () => origin.at,
    compactBytes: 16 * 1024 * 1024, // as a server has them
    compactRatio: 2,
  });
  await journal.open(({ events }) => events.forEach((event) => reducers.apply(event)));
  const added = { type: 'network_added', excluded: [], strategy: 'lowest', ...origin } as const;
  await journal.commit(
    Array.from({ length: NETWORKS }, (_, n) => ({ ...added, network: `net-${n}`, cidr: `10.0.${n}.0/24` })),
  );
  for (let turn = 0; turn < changes / VMS; turn++) {
    const events = Array.from({ length: VMS }, (_, vm): PoolEvent => {
      origin.at = begin + Math.floor(((turn * VMS + vm) * YEAR_MS) / changes);
      const [network, host] = [vm % NETWORKS, 1 + Math.floor(vm / NETWORKS)];
      const facts = { network: `net-${network}`, ip: `10.0.${network}.${host}`, vm_id: `vm-${vm}`, nic: '', ...origin };
      return turn % 2 === 0
        ? { type: 'ip_allocated', ...facts }
        : { type: 'ip_released', ...facts, cooling_until: origin.at + 3_600_000 };
    });
    await journal.commit(events);
  }
  await journal.close();
}
