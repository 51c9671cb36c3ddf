import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { Client } from '../../../src/client/client.ts';
import { nodeFetch } from '../../../src/client/node-fetch.ts';
import { formatAddress } from '../../../src/base/net/address.ts';
import { deriveMac } from '../../../src/base/net/mac.ts';
import { Servers } from '../servers.ts';
import { formatNumber } from '../spread.ts';
import type { Suite } from '../suite.ts';

/** It answers each message with the server's CPU time. */
const PROBE = fileURLToPath(new URL('../sightings/fast-clock.mjs', import.meta.url));
const HOST = 'hv1';
/** The most holds that one report can confirm. */
const BATCH = 100;
const REPORT = { bindings: [{ networks: ['default'] }] };
const STEPS = ['add', 'restart', 'remove'] as const;

/** The number of holds, and the CPU time of each step in milliseconds. */
type Row = Readonly<Record<'count' | (typeof STEPS)[number], number>>;

/** How the service's CPU time grows with the number of holds in one network. */
export const holds: Suite<readonly [Row, Row]> = {
  async measure({ folder, quick }, progress) {
    const servers = new Servers(folder);
    const count = quick ? 4 : 800;
    try {
      progress(`${count} holds, then ten times as many`);
      return [await measure(servers, count), await measure(servers, 10 * count)];
    } finally {
      servers.close();
    }
  },
  tables: ([few, many]) => [
    {
      title: "The service's CPU for the holds of one network",
      head: ['step', ...[few, many].map(({ count }) => `${formatNumber(count, 0)} holds, ms`), 'ratio'],
      rows: STEPS.map((step) => [
        step,
        formatNumber(few[step], 0),
        formatNumber(many[step], 0),
        formatNumber(many[step] / few[step], 1),
      ]),
      notes: ["One host has all VMs. Fixed costs, such as starting Node, keep a linear step's ratio below 10."],
    },
  ],
};

async function measure(servers: Servers, count: number): Promise<Row> {
  const args = ['--network', '10.0.0.0/16', '--limits', 'off'];
  const options = { args, pin: false, probe: PROBE, data: servers.makeFolder() };
  let server = await servers.start('ippool', options);
  let client = new Client({ server: server.url, fetch: nodeFetch() });
  const cpu = () => server.ask('0');

  const batches = batchesOf(count);
  await client.networks.update('default', { unique_mac: true });
  await client.hosts.report(HOST, REPORT);
  for (const requests of batches) await client.allocations.bulk({ atomic: true, requests });
  const populated = await cpu();
  for (const { vm_id } of batches.flat()) await client.vms.delete(vm_id);
  const add = (await cpu()) - populated;

  await server.kill();
  server = await servers.start('ippool', options);
  client = new Client({ server: server.url, fetch: nodeFetch() });
  const restart = await cpu();

  const ids = (await client.hosts.get(HOST)).holds?.map(({ id }) => id) ?? [];
  assert.equal(ids.length, count);
  while (ids.length > 0) {
    await client.hosts.report(HOST, { ...REPORT, confirmed: ids.splice(0, BATCH) }, { listHolds: false });
  }
  const remove = (await cpu()) - restart;
  assert.deepEqual(await client.networks.reservations('default'), []);
  await server.stop();
  return { count, add, restart, remove };
}

/** The addresses of the batches are interleaved and never adjacent, so that each hold divides the free space. */
function batchesOf(vms: number) {
  const length = Math.ceil(vms / BATCH);
  return Array.from({ length }, (_, index) =>
    Array.from({ length: vms / length }, (_, number) => {
      const value = BigInt(0x0a000002 + 2 * (number * length + index));
      return {
        network: 'default',
        vm_id: `vm${value}`,
        ip: formatAddress(4, value),
        mac: deriveMac(4, value, 0),
        host: HOST,
      };
    }),
  );
}
