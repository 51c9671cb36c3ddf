import { randomBytes, randomUUID } from 'node:crypto';
import { PoolError } from '../../../src/base/errors.ts';
import { deriveMac } from '../../../src/base/net/mac.ts';
import type { PoolEvent } from '../../../src/core/pool/events/events.ts';
import { STORE_MS } from '../../../src/features/hypervisors/hosts/status.ts';
import type { DomainEvent } from '../../../src/core/store/reducers.ts';
import type { Store } from '../../../src/core/store/store.ts';
import type { HostReported } from '../../../src/features/hypervisors/host-state/events.ts';
import { DAY_MS } from '../../../src/base/time-units.ts';

export const NETWORK = 'net-0123abcd';
export const HOSTS = 10;
/** The marks of a server with two NICs. */
export const MACHINE = ['dmi:0123456789abcdef', 'mac:0123456789abcdef', 'mac:fedcba9876543210'];
/** The events that are written together. */
const BATCH = 500;
/** The default schedules run 20 jobs a day. */
const JOB_MS = DAY_MS / 20;

const originAt = (at: number, actor: string) => ({ at, actor, request_id: randomBytes(8).toString('hex') });

/** Creates and deletes VMs. Returns the ID and the host name of one from the middle. */
export async function writeVms(store: Store, count: number, at: number) {
  const network = { network: NETWORK, cidr: '10.0.0.0/16', excluded: [], strategy: 'lowest' } as const;
  const added: PoolEvent = { type: 'network_added', ...network, ...originAt(at, 'bench') };
  await commit(store, [added]);
  let middle = { vmId: '', hostname: '' };
  for (let first = 0; first < count; first += BATCH) {
    const vms = Array.from({ length: BATCH }, (_, n) => ({
      network: NETWORK,
      ip: `10.0.${1 + (n >> 8)}.${n & 255}`,
      vm_id: randomUUID(),
      nic: '',
      hostname: `web-${first + n}`,
      mac: deriveMac(4, BigInt(n), 0),
    }));
    await commit(
      store,
      vms.map((vm) => ({ type: 'ip_allocated', ...vm, ...originAt(at, 'bench') })),
    );
    await commit(
      store,
      vms.map((vm) => ({ type: 'ip_released', ...vm, allocated_at: at, ...originAt(at, 'bench') })),
    );
    if (first <= count / 2) middle = { vmId: vms[0].vm_id, hostname: vms[0].hostname };
  }
  return middle;
}

/** Writes what a site without changes stores: the signs of life of its hosts, and the runs of its jobs. */
export async function writeQuietDays(store: Store, days: number, begin: number): Promise<void> {
  for (let day = begin; day < begin + days * DAY_MS; day += DAY_MS) {
    const events: DomainEvent[] = [];
    for (let at = day; at < day + DAY_MS; at += STORE_MS) {
      for (let host = 1; host <= HOSTS; host++) events.push(signOfLife(host, at));
      if ((at - day) % JOB_MS < STORE_MS) events.push(...jobRun(at));
    }
    // A journal gets a commit for each event, as from real hosts. In a cluster, concurrent reports of one host would conflict.
    while (events.length > 0) {
      const batch = events.splice(0, BATCH);
      await (store.isShared ? commit(store, batch) : Promise.all(batch.map((event) => store.commit([event]))));
    }
  }
}

/** A cluster refuses a commit if a segment of its log ends meanwhile. */
async function commit(store: Store, events: readonly DomainEvent[]): Promise<void> {
  for (;;) {
    try {
      await store.commit(events);
      return;
    } catch (error) {
      if (!(error instanceof PoolError) || error.code !== 'conflict') throw error;
    }
  }
}

function signOfLife(host: number, at: number): HostReported {
  return {
    type: 'host_reported',
    name: `hv${host}`,
    networks: [NETWORK],
    named_by_cidr: [NETWORK],
    addresses: [`10.0.0.${host}`],
    problems: [],
    version: '0.4.0',
    machine: MACHINE,
    settings: [{ network: NETWORK, filter: 'off', keep_dhcp: false }],
    reports_guests: true,
    connection: { from: `192.168.0.${host}`, to: 'https://192.168.0.100:8080' },
    ...originAt(at, `agent-hv${host}`),
  };
}

function jobRun(at: number) {
  const job = 'expired_reservations';
  return [
    { type: 'job_begun', at, job, due: at },
    { type: 'job_finished', job, counts: { removed: 0 }, ...originAt(at, 'ippool') },
  ];
}
