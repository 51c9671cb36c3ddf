import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Client } from '../../../src/client/client.ts';
import { nodeFetch } from '../../../src/client/node-fetch.ts';
import { numbersFrom } from '../../../src/core/engine/id.ts';
import type { ImportRow } from '../../../src/features/ipam/transfer/imports.ts';
import { createTestApp, NOW, type TestApp } from '../../support/app.ts';
import { requestOf, SCOPE } from '../../support/service.ts';
import type { Figure } from '../guard/figure.ts';
import { formatNumber } from '../spread.ts';

export interface CaseOptions {
  /** All sizes are divided by this number. */
  readonly divisor: number;
  /** Returns what the process has spent so far: CPU time, or steps. */
  readonly meter: () => number;
}

/** Measures each cost of a case and its reference once, one directly after the other. */
type Round = () => Promise<Figure[]>;
export type Case = (options: CaseOptions, startSite: (vms: number) => Promise<Site>) => Promise<Round>;

export interface Site {
  readonly app: TestApp;
  readonly client: Client;
}

/** Runs a case on services in this process. @returns the figures of each round, except a first one that warms the code up */
export async function runCase(prepare: Case, options: CaseOptions, rounds: number): Promise<Figure[][]> {
  const servers: Server[] = [];
  try {
    const round = await prepare(options, async (vms) => {
      const random = numbersFrom('growth'); // The default source repeats, which would give two networks the same ID.
      const app = await createTestApp({ cidr: '10.0.0.0/12', sticky_seconds: 0, unique_mac: true, random });
      for (let vm = 0; vm < vms; vm++) addVm(app, vm);
      app.pass(86_400_000); // A reconciliation ignores new VMs.
      const server = createServer(app.handler).listen(0, '127.0.0.1');
      servers.push(server);
      await once(server, 'listening');
      const { port } = server.address() as AddressInfo;
      return { app, client: new Client({ server: `http://127.0.0.1:${port}`, fetch: nodeFetch() }) };
    });
    await round();
    const results: Figure[][] = [];
    while (results.length < rounds) results.push(await round());
    return results;
  } finally {
    for (const server of servers) server.close().closeAllConnections();
  }
}

export const ipOf = (vm: number): string => `10.${1 + (vm >> 16)}.${(vm >> 8) & 255}.${vm & 255}`;
const count = (size: number): string => formatNumber(size, 0);

/** The order of the names differs from the order of the addresses. */
export function addVm({ pool }: TestApp, vm: number): void {
  const names = { vm_id: `vm-${vm}`, nic: '', hostname: `web-${(vm * 7919) % 100_003}` };
  pool.apply({ type: 'ip_allocated', network: 'default', ip: ipOf(vm), ...names, at: NOW, actor: '', request_id: '' });
}

export async function costOf(meter: CaseOptions['meter'], work: () => unknown, repeats = 1): Promise<number> {
  const before = meter();
  for (let done = 0; done < repeats; done++) await work();
  return (meter() - before) / repeats;
}

/** The costs at one size, by what they measure. */
type Costs = Record<string, number>;

/** Makes a case that compares the same work on two sites, of which one has ten times as many of something. */
export function tenfold(
  size: number,
  unit: string,
  prepare: (size: number, ...site: Parameters<Case>) => Promise<() => Promise<Costs>>,
): Case {
  return async (options, startSite) => {
    const many = size / options.divisor;
    const few = size / options.divisor / 10;
    const large = await prepare(many, options, startSite);
    const small = await prepare(few, options, startSite);
    return async () => {
      const costs = await large();
      const beside = await small();
      return Object.entries(costs).map(([name, cost]): Figure => {
        return { what: `${name}: ${count(many)} ${unit} ÷ ${count(few)}`, cost, beside: beside[name]!, limit: 1.5 };
      });
    };
  };
}

export const exportDuringChanges: Case = async ({ divisor, meter }, startSite) => {
  const vms = 6000 / divisor;
  const changed = 1500 / divisor;
  const { app, client } = await startSite(vms);
  const ids = Array.from({ length: vms }, (_, vm) => `vm-${vm}`);
  const reconcile = (live: string[]) => client.reconcile({ live, dry_run: false, force: true });
  // A reconciliation marks the VMs that are missing from its list, and the next one removes the marks.
  const exportWithout = async (missing: number) => {
    const pieces = await app.exports.export(SCOPE);
    await reconcile(ids.slice(0, vms - missing));
    assert.equal(app.pool.missing, BigInt(missing));
    return costOf(meter, () => assert.ok([...pieces].join('').includes(`"vm-${vms - 1}"`)));
  };
  const what = `an export of ${count(vms)} VMs during which ${count(changed)} neighbors change ÷ a calm one`;
  return async () => {
    const cost = await exportWithout(changed);
    await reconcile(ids);
    return [{ what, cost, beside: await exportWithout(0), limit: 2 }];
  };
};

export const completeList = tenfold(10_000, 'entries', async (size, { meter }, startSite) => {
  const { app, client } = await startSite(0);
  const live = Array.from({ length: size }, (_, vm) => ({ vm_id: `vm-${vm}`, ip: ipOf(vm) }));
  const send = () => client.reconcile({ host: 'hv1', live, complete: true, dry_run: false });
  assert.equal((await send()).restored?.length, size);
  for (const { ip } of live.slice(0, size / 2)) await app.allocations.releaseByIp(SCOPE, { ip });
  const isStale = async () => assert.equal((await send()).without_address?.length, size / 2);
  return async () => ({ 'an entry of a list that is half stale': (await costOf(meter, isStale)) / size });
});

export const dryRun: Case = async ({ divisor, meter }, startSite) => {
  const size = 50_000 / divisor;
  const { app } = await startSite(0);
  let hooks = 0;
  const measure = async (kind: string, ipAt: (index: number) => string | undefined): Promise<Figure> => {
    const rows = Array.from({ length: size }, (_, index): ImportRow => {
      return { list: 'allocations', index, row: requestOf(`row-${index}`, { ip: ipAt(index) }) };
    });
    const run = { isOver: false };
    const whole = costOf(meter, async () => {
      const { allocations } = await app.imports.import(SCOPE, rows, true).finally(() => (run.isOver = true));
      assert.equal(allocations, size);
    });
    const hook = () => nextTurn().then(() => app.allocations.allocate(SCOPE, requestOf(`hook-${hooks++}`)));
    let longest = 0;
    while (!run.isOver) longest = Math.max(longest, await costOf(meter, hook));
    const what = `a hook's longest wait in a dry run of ${count(size)} rows ${kind} ÷ the whole run`;
    return { what, cost: longest, beside: await whole, limit: 0.1 };
  };
  return async () => [await measure('with addresses', ipOf), await measure('without addresses', () => undefined)];
};

export const sharedStaticAddress: Case = async ({ divisor, meter }, startSite) => {
  const many = 1000 / divisor;
  const few = 100 / divisor;
  const costsWith = async (guests: number) => {
    const { client } = await startSite(0);
    const inventory = Array.from({ length: guests }, (_, guest) => {
      const digits = String(guest).padStart(4, '0');
      const addresses = [{ vrf: 'default', ip: ipOf(0), mac: `52:54:00:00:${digits.slice(0, 2)}:${digits.slice(2)}` }];
      const vm_id = `abcdef00-0000-4000-8000-00000000${digits}`;
      return { vm_id, vmid: `1${digits}`, kind: 'VM' as const, name: `clone-${guest}`, host: 'pve1', addresses };
    });
    const report = () => client.hosts.report('pve1', { bindings: [{ networks: ['default'] }], inventory });
    const list = async () => assert.match((await client.hosts.list())[0]?.problems[0] ?? '', /is claimed by/);
    return async () => ({ report: await costOf(meter, report, 3), list: await costOf(meter, list, 3) });
  };
  const large = await costsWith(many);
  const small = await costsWith(few);
  const sizes = `${count(many)} guests with one static address ÷ ${count(few)}`;
  return async () => {
    const cost = await large();
    const beside = await small();
    return [
      { what: `a host's report: ${sizes}`, cost: cost.report, beside: beside.report, limit: 12 },
      { what: `the list of hosts: ${sizes}`, cost: cost.list, beside: beside.list, limit: 12 },
    ];
  };
};

export const firstPageOfVms: Case = async ({ divisor, meter }, startSite) => {
  const many = 100_000 / divisor;
  const few = 10_000 / divisor;
  const costsWith = async (vms: number) => {
    const { client } = await startSite(vms);
    const page = () => client.vms.page({ sort: 'name' }, { limit: 100 });
    let added = 0;
    return async () => {
      const calm = await costOf(meter, page);
      const { vm_id } = await client.allocations.create({ network: 'default', vm_id: `app-${1e6 - added++}` });
      return { calm, changed: await costOf(meter, async () => assert.equal((await page()).rows[0]?.vm_id, vm_id)) };
    };
  };
  const large = await costsWith(many);
  const small = await costsWith(few);
  const what = `the console's first page of VMs: ${count(many)} VMs ÷ ${count(few)}`;
  return async () => {
    const cost = await large();
    const beside = await small();
    return [
      { what, cost: cost.calm, beside: beside.calm, limit: 2 },
      { what: `${what}, after a change`, cost: cost.changed, beside: beside.changed, limit: 2 },
    ];
  };
};
