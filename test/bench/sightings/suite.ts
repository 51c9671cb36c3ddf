import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { REPEAT_MS } from '../../../src/features/hypervisors/agent/wire/ledger.ts';
import { ROUND_MS } from '../../../src/features/hypervisors/agent/wire/observer.ts';
import { type Device, MAX_SIGHTINGS } from '../../../src/api/schemas/sightings.ts';
import { Client } from '../../../src/client/client.ts';
import { nodeFetch } from '../../../src/client/node-fetch.ts';
import { SEEN_MS } from '../../../src/features/observed/reading.ts';
import { formatAddress } from '../../../src/base/net/address.ts';
import { deriveMac } from '../../../src/base/net/mac.ts';
import { type OwnServer, Servers } from '../servers.ts';
import { formatNumber, formatSpread, spreadOf } from '../spread.ts';
import type { Suite } from '../suite.ts';

const HOSTS = 10;
const CLOCK = fileURLToPath(new URL('fast-clock.mjs', import.meta.url));
const ROUNDS_PER_REPEAT = REPEAT_MS / ROUND_MS;

interface Row {
  readonly name: string;
  /** The CPU time for storing all sightings at first; milliseconds. */
  readonly firstMs: number;
  /** Of a core, for each simulated period. */
  readonly percents: number[];
}

interface Host {
  readonly name: string;
  readonly client: Client;
  readonly guests: readonly Device[];
  /** The strangers that the service has asked about. */
  check: readonly Device[];
}

/** What the reports of observing agents cost the service. Stand-ins send them, and the server's clock skips the pauses. */
export const sightings: Suite<{ readonly addresses: number; readonly rows: readonly Row[] }> = {
  async measure({ folder, quick, rounds }, progress) {
    const [addresses, periodMs] = quick ? [200, 2 * ROUND_MS] : [20_000, SEEN_MS];
    const all = Array.from({ length: addresses }, (_, number) => deviceOf(number));
    const views = { 'its own guests': ({ guests }: Host) => guests, 'every address': () => all };
    const servers = new Servers(folder);
    const rows: Row[] = [];
    try {
      for (const [name, viewOf] of Object.entries(views)) {
        progress(`each host sees ${name}`);
        const args = ['--network', '10.0.0.0/16', '--limits', 'off'];
        const server = await servers.start('ippool', { args, pin: false, probe: CLOCK });
        const { admin, hosts } = await populate(server, all);
        const firstMs = await cpuOf(server, async () => {
          for (const host of hosts) await report(host, viewOf(host), host.guests);
        });
        let round = 0;
        const playPeriod = async () => {
          for (const end = round + periodMs / ROUND_MS; round < end; round++) {
            await server.ask(String(ROUND_MS));
            for (const [index, host] of hosts.entries()) {
              const isRepeating = (round + 3 * index) % ROUNDS_PER_REPEAT === 0;
              const gone = round % HOSTS === index ? host.check.slice(0, 1) : [];
              const arrived = gone.map(() => deviceOf(2 * addresses + round));
              await report(
                host,
                [...arrived, ...(isRepeating ? viewOf(host) : [])],
                isRepeating ? host.guests : [],
                gone,
              );
            }
            // In real time, the service would make this comparison by itself.
            assert.equal((await admin.drift.summary()).total, addresses / 100);
          }
        };
        const percents: number[] = [];
        while (percents.length < rounds) percents.push((100 * (await cpuOf(server, playPeriod))) / periodMs);
        rows.push({ name, firstMs, percents });
        await server.kill();
      }
      return { addresses, rows };
    } finally {
      servers.close();
    }
  },
  tables: ({ addresses, rows }) => [
    {
      title: `The service's CPU for the sightings of ${HOSTS} hosts, with ${formatNumber(addresses, 0)} addresses`,
      head: ['each host sees', 'first reports, ms', 'afterwards, % of a core'],
      rows: rows.map(({ name, firstMs, percents }) => [
        name,
        formatNumber(firstMs, 0),
        formatSpread(spreadOf(percents), 2),
      ]),
      notes: ['There is a stranger for every 100 addresses. Every 30 s, one leaves and another arrives.'],
    },
  ],
};

function deviceOf(number: number): Device {
  const value = BigInt(0x0a000002 + number);
  return { vrf: 'default', ip: formatAddress(4, value), mac: deriveMac(4, value, 0) };
}

async function populate({ url }: OwnServer, all: readonly Device[]): Promise<{ admin: Client; hosts: Host[] }> {
  const clientOf = (token?: string) => new Client({ server: url, token, fetch: nodeFetch() });
  const admin = clientOf((await clientOf().tokens.create({ name: 'root', role: 'admin' })).secret);
  await admin.networks.update('default', { unique_mac: true });
  const strangers = Array.from({ length: all.length / 100 }, (_, number) => deviceOf(all.length + number));
  const hosts: Host[] = [];
  for (let index = 0; index < HOSTS; index++) {
    const name = `hv${index}`;
    const isOwn = (_: Device, number: number) => number % HOSTS === index;
    const guests = all.filter(isOwn);
    await admin.allocations.bulk({
      atomic: true,
      requests: guests.map(({ ip, mac }) => ({ network: 'default', vm_id: `vm-${ip}`, ip, mac, host: name })),
    });
    const client = clientOf((await admin.tokens.create({ name, role: 'allocator', own: true })).secret);
    await client.hosts.report(name, { bindings: [{ networks: ['default'] }] });
    hosts.push({ name, client, guests, check: strangers.filter(isOwn) });
  }
  return { admin, hosts };
}

/** Sends the requests of one round, in which all strangers answer except those that are gone. */
async function report(
  host: Host,
  neighbors: readonly Device[],
  local: readonly Device[],
  gone: Device[] = [],
): Promise<void> {
  const answering = [...host.check.filter((each) => !gone.includes(each)), ...neighbors];
  const seen = answering.map((device) => ({ ...device, source: 'neighbor' as const, age: 10 }));
  const guests = local.map(({ vrf, mac }) => ({ vrf, mac }));
  do {
    const part = { seen: seen.splice(0, MAX_SIGHTINGS), guests: guests.splice(0, MAX_SIGHTINGS), gone: gone.splice(0) };
    ({ check: host.check } = await host.client.hosts.reportSightings(host.name, part));
  } while (seen.length > 0);
}

/** Milliseconds, in all threads and in the kernel. */
async function cpuOf(server: OwnServer, work: () => Promise<void>): Promise<number> {
  const before = await server.ask('0');
  await work();
  return (await server.ask('0')) - before;
}
