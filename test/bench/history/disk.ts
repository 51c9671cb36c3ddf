import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Client } from '../../../src/client/client.ts';
import { nodeFetch } from '../../../src/client/node-fetch.ts';
import { deriveMac } from '../../../src/base/net/mac.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { DAY_MS } from '../../../src/base/time-units.ts';
import { createTestApp } from '../../support/app.ts';
import { reducersOf } from '../../support/reducers.ts';
import { HOSTS, MACHINE } from './events.ts';
import { backgroundDone, journalIn } from './stores.ts';

const HOST = 'hv1';
/** Small enough that nearly all records end in files with an index. */
const COMPACT_BYTES = 64 * 1024;

export interface Size {
  readonly what: string;
  readonly bytes: number;
}

/** Makes the requests of users and agents, and measures what each adds to the journals, the history, and its indexes. */
export async function measureChanges(dir: string, count: number): Promise<Size[]> {
  const pool = new AddressSpace();
  const store = journalIn(dir, reducersOf(pool), COMPACT_BYTES);
  const app = await createTestApp({ store, pool, cidr: '10.0.0.0/16', random: Math.random });
  const server = createServer((request, response) => void app.handler(request, response)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = new Client({
    server: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    fetch: nodeFetch(),
  });
  const agent = client.hosts.as({ version: '0.4.0', machine: MACHINE });
  await client.networks.update('default', { unique_mac: true });
  const vms = Array.from({ length: count }, (_, n) => ({
    vm_id: randomUUID(),
    hostname: `web-${n}`,
    mac: deriveMac(4, BigInt(n), 0),
  }));
  type Vm = (typeof vms)[number];

  const sizeOf = async (what: string, change: (vm: Vm) => Promise<unknown>): Promise<Size> => {
    const before = bytesIn(dir, /^(journal|history)-/);
    for (const vm of vms) await change(vm);
    await backgroundDone();
    return { what, bytes: (bytesIn(dir, /^(journal|history)-/) - before) / count };
  };
  const startAndStop = async ({ vm_id, hostname, mac }: Vm) => {
    await agent.declareVm(HOST, vm_id, { reason: 'start', hostname, nics: [{ mac, networks: ['default'] }] });
    const { ip } = (await client.allocations.page({ vm_id })).rows[0];
    for (const state of [{ guest: 'booting' }, { guest: 'running', lease: 'current' }, { guest: 'stopped' }] as const) {
      await agent.reportGuests(HOST, { addresses: [{ vrf: 'default', ip, mac, ...state }] });
    }
  };

  try {
    const byApi = await sizeOf('an address that is allocated and released through the API', async (vm) => {
      await client.allocations.create({ network: 'default', ...vm });
      await client.vms.delete(vm.vm_id);
    });
    await agent.report(HOST, { bindings: [{ networks: ['default'] }], reports_guests: true });
    const created = await sizeOf('a new VM on a hypervisor, started and stopped', startAndStop);
    const restarted = await sizeOf('a later start and stop', startAndStop);
    const deleted = await sizeOf('its deletion', ({ vm_id }) => agent.releaseVm(HOST, vm_id));
    return [byApi, created, restarted, deleted];
  } finally {
    server.close().closeAllConnections();
    await store.close();
  }
}

/** The bytes of history that a quiet year adds, extrapolated from the files that have only quiet days. Undefined if there is none. */
export function idleYearOf(dir: string, since: number): Size | undefined {
  const indexes = readdirSync(dir)
    .filter((name) => name.endsWith('.index.json'))
    .map((name) => {
      const text = readFileSync(join(dir, name), 'utf8');
      const head = JSON.parse(text.split('\n')[0]) as Record<'base' | 'from' | 'to' | 'bytes', number>;
      return { ...head, bytes: head.bytes + text.length };
    })
    .filter(({ base, from }) => from > since && bytesIn(dir, new RegExp(`^history-${base}\\.jsonl$`)) > 0);
  if (indexes.length === 0) return undefined;
  const days = indexes.reduce((sum, { from, to }) => sum + (to - from) / DAY_MS, 0);
  const bytes = indexes.reduce((sum, index) => sum + index.bytes, 0);
  return { what: `a year of ${HOSTS} idle hosts and the scheduled jobs`, bytes: (bytes / days) * 365 };
}

function bytesIn(dir: string, pattern: RegExp): number {
  const names = readdirSync(dir).filter((name) => pattern.test(name));
  return names.reduce((sum, name) => sum + statSync(join(dir, name)).size, 0);
}
