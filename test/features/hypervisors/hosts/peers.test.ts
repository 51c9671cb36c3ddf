import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { HostReported } from '../../../../src/features/hypervisors/host-state/events.ts';
import type { GuestsReported } from '../../../../src/features/hypervisors/host-state/guests.ts';
import { startSite } from './site.ts';

/** Returns a function that sends the report of a node whose cluster consists of pve1 and pve2. */
async function start(t: TestContext) {
  const { agentOf } = await startSite(t);
  return async (node: string, domain: string) =>
    (await agentOf(node + domain)).report({ peers: [`pve1${domain}`, `pve2${domain}`] });
}

describe('Proxmox nodes with different domains', () => {
  it('a Proxmox node that is registered under another DNS domain than its peers is reported as a problem, not treated as dead', async (t) => {
    const report = await start(t);
    await report('pve2', '.example.org');
    const { peers, problems } = await report('pve1', '');
    assert.deepEqual(peers, { pve1: 'inactive', pve2: 'inactive' });
    assert.match(String(problems), /pve2 .* registered as pve2\.example\.org/);
  });

  it('Proxmox nodes of different clusters may have different DNS domains', async (t) => {
    const report = await start(t);
    for (const node of ['pve1', 'pve2']) await report(node, '.example.org');
    const { peers, problems } = await report('pve1', '');
    assert.deepEqual([peers, problems], [{ pve1: 'active', pve2: 'dead' }, []]);
  });
});

describe('a start on a Proxmox node while the VM runs elsewhere', () => {
  it('a refused start is recorded unless the VM runs on a node of the same cluster', async (t) => {
    const { app, agentOf } = await startSite(t);
    const pve1 = await agentOf('pve1');
    const pve2 = await agentOf('pve2');
    const outsider = await agentOf('hv1');
    for (const node of [pve1, pve2]) await node.report({ peers: ['pve1', 'pve2'] });
    await outsider.report();
    await pve2.declare(1);
    await outsider.declare(2);
    for (const vm of [1, 2]) await assert.rejects(pve1.declare(vm), { code: 'host_mismatch' });
    const stored = [...app.reducers.snapshot().events] as Partial<GuestsReported>[];
    const refused = stored.flatMap(({ refusals = [] }) => refusals.map(({ vm_id }) => vm_id));
    assert.deepEqual(refused, ['vm2']);
  });
});

describe('a Proxmox node that is declared dead after a restore', () => {
  it('its peers are awaited again, without repeating their inventories, which may not fit into one commit', async (t) => {
    const { app, admin, agentOf, restore } = await startSite(t);
    const peers = ['pve1', 'pve2'];
    const inventory = [{ vm_id: 'vm1', vmid: '100', kind: 'VM' as const, name: 'web', host: 'pve2' }];
    const pve2 = await agentOf('pve2');
    for (const node of [await agentOf('pve1'), pve2]) await node.report({ peers, inventory });
    await pve2.report({ peers, inventory, ...restore() });

    const apply = t.mock.method(app.reducers, 'apply');
    await admin.hosts.declareDead('pve1', { force: true });
    const reportsIn = (events: Iterable<object>) =>
      ([...events] as Partial<HostReported>[]).filter(({ type, name }) => type === 'host_reported' && name === 'pve2');
    const written = reportsIn(apply.mock.calls.map((call) => call.arguments[0]));
    assert.deepEqual(
      [...written, ...reportsIn(app.reducers.snapshot().events)].map((report) => report.inventory),
      [undefined, inventory],
    );
    assert.notEqual((await admin.hosts.get('pve2')).restored_at, null);
  });
});
