import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:tls';
import type { Job } from '../../../src/api/schemas/jobs.ts';
import { nodeFetch } from '../../../src/client/node-fetch.ts';
import { CA_CERTIFICATE } from '../../../src/config/auto-tls.ts';
import { DAY_MS } from '../../../src/base/time-units.ts';
import { LIMIT_MS } from '../../support/limit.ts';
import { until } from '../../support/until.ts';
import type { Options } from '../options.ts';
import { Servers } from '../servers.ts';
import { formatNumber } from '../spread.ts';
import type { Progress } from '../suite.ts';
import { Wire } from '../wire.ts';
import { type Life, PERIODS, type Reading } from './levels.ts';
import { diskUseOf, Probed } from './probed.ts';

const DAYS = 500;
/** The period that ends on day 400, when the history begins to expire. */
const RETAINED = 8;
/** The VMs of each wave that nobody releases. Their leases expire. */
const ABANDONED = 5;

/**
 * The `vms` of a wave run at the same time, and fit into the default network. A visit is a number of waves on the same connections,
 * followed by the other clients. At full size, it lasts one day.
 */
const SIZES = {
  full: { visits: 500, waves: 20, vms: 100, connections: 50, args: [] },
  quick: {
    visits: 50,
    waves: 1,
    vms: 20,
    connections: 2,
    args: ['--compact-bytes', '16384', '--audit-retention', '350'],
  },
};

interface Target {
  readonly server: Probed;
  readonly url: URL;
  readonly ca: Buffer;
}

/** A server with the default settings and automatic certificates lives through 500 days of short-lived VMs. */
export async function ageServer({ folder, quick }: Options, progress: Progress): Promise<Life[]> {
  const { visits, waves, vms, connections, args } = SIZES[quick ? 'quick' : 'full'];
  const servers = new Servers(folder);
  const data = servers.makeFolder();
  const server = new Probed(['serve', '--host', '127.0.0.1', '--port', '0', '--data', data, '--tls-auto', ...args]);
  try {
    const url = new URL(await server.logged(/(?<=^ready on )https:\S+\d/m));
    const target = { server, url, ca: readFileSync(join(data, 'tls', CA_CERTIFICATE)) };
    const readings: Reading[] = [];
    for (let visit = 1; visit <= visits; visit++) {
      const wires = await Promise.all(Array.from({ length: connections }, () => openWire(target)));
      for (let wave = 0; wave < waves; wave++) {
        await server.skip((DAYS * DAY_MS) / (visits * waves));
        await runWave(target, wires, vms);
      }
      for (const wire of wires) wire.close();
      await disconnectEarly(target);
      const series = await monitor(target);
      await until('the compaction has ended', () => isIndexed(data));
      if (visit % (visits / PERIODS) !== 0) continue;
      readings.push({ ...(await server.read()), ...diskUseOf(data), series });
      progress(`the server is ${(DAYS * visit) / visits} days old`);
    }
    const title = `A server after ${DAYS} days and ${formatNumber(visits * waves * vms, 0)} VMs`;
    return [{ title, readings, fullAfter: { files: RETAINED, disk: RETAINED }, notes: [await upkeepOf(target)] }];
  } finally {
    await server.stop();
    servers.close();
  }
}

/** Whether all journals but the current one have an index, which a compaction writes last. */
function isIndexed(data: string): boolean {
  const files = readdirSync(data);
  const count = (suffix: string): number => files.filter((file) => file.endsWith(suffix)).length;
  return count('.index.json') === count('.jsonl') - 1;
}

function openWire({ url, ca }: Target): Promise<Wire> {
  return Wire.open(url, LIMIT_MS, ca);
}

/** @param wires any that the server has closed are replaced; on a busy machine, a connection can stay idle for too long */
async function runWave(target: Target, wires: Wire[], length: number): Promise<void> {
  const vms = Array.from({ length }, (_, index) => {
    const vm_id = randomUUID();
    const mac = ['02', ...vm_id.slice(-10).match(/../g)!].join(':');
    return { vm_id, hostname: `vm-${vm_id.slice(-12)}`, mac, ...(index < ABANDONED && { ttl: 600 }) };
  });
  const askAll = (requests: readonly Parameters<Wire['ask']>[]): Promise<unknown> => {
    const waiting = requests.values();
    const send = async (_: Wire, index: number): Promise<void> => {
      for (const request of waiting) {
        if (wires[index].isClosed) wires[index] = await openWire(target);
        const { status, text } = await wires[index].ask(...request);
        assert.ok(status < 300, text);
      }
    };
    return Promise.all(wires.map(send));
  };
  await target.server.timed(length, () =>
    askAll(
      vms.map((vm) =>
        vm.ttl ? ['POST', '/allocations', { ...vm, network: 'default' }] : ['POST', '/ip/allocate', vm],
      ),
    ),
  );
  await askAll(vms.slice(ABANDONED).map(({ vm_id }) => ['DELETE', `/ip/release/${vm_id}`]));
}

/** Clients leave in the middle of their headers, of their body, and of an event stream, and before a response. */
async function disconnectEarly({ url, ca }: Target): Promise<void> {
  const head = (line: string): string => `${line} HTTP/1.1\r\nHost: ${url.host}\r\n`;
  const stream = `${head('GET /api/v1/events')}Accept: text/event-stream\r\n\r\n`;
  for (const text of [
    head('GET /api/v1/allocations'),
    `${head('POST /api/v1/ip/allocate')}Content-Type: application/json\r\nContent-Length: 99\r\n\r\n{"vm_id":`,
    `${head('GET /api/v1/export')}\r\n`,
    stream,
  ]) {
    const socket = connect({ host: url.hostname, port: Number(url.port), ca });
    await once(socket, 'secureConnect');
    await new Promise((resolve) => socket.write(text, resolve));
    if (text === stream) assert.match(String(await once(socket, 'data')), /^HTTP\/1.1 200 [^]*event-stream/);
    socket.destroy();
  }
}

/** Makes the requests of a monitor and of an operator, some with paths that never recur. @returns the number of metric series */
async function monitor(target: Target): Promise<number> {
  for (const path of ['/readyz', '/api/v1/summary', '/api/v1/vms', '/api/v1/audit?limit=10']) await get(target, path);
  for (const path of ['/api/v1/vms/', '/']) await get(target, path + randomUUID(), 404);
  return (await get(target, '/metrics')).match(/^\w/gm)?.length ?? 0;
}

/** Describes the background work that the server has done. @throws AssertionError if some of it never ran */
async function upkeepOf(target: Target): Promise<string> {
  const count = (start: string): number => {
    const { length } = target.server.log.filter((message) => message.startsWith(start));
    assert.ok(length > 0, `The server never logged "${start}"`);
    return length;
  };
  const jobs = JSON.parse(await get(target, '/api/v1/jobs')) as Job[];
  for (const { name, last } of jobs) assert.ok(last, `The job ${name} never ran`);
  return (
    `It compacted its journal ${count('journal compacted')} times, deleted ${count('deleted history')} files of history, ` +
    `and renewed its certificate ${count('reloaded the certificate')} times.`
  );
}

async function get({ url, ca }: Target, path: string, status = 200): Promise<string> {
  const response = await nodeFetch(undefined, { ca })(url.origin + path, {
    method: 'GET',
    headers: { connection: 'close' },
  });
  const text = await response.text();
  assert.equal(response.status, status, `${path}: ${text}`);
  return text;
}
