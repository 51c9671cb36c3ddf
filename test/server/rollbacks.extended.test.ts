// How a cluster records a node's report of a loss. test/faults/cluster/rollback/ has the whole way, on real databases.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { SITE_REALM } from '../../src/core/roster/events.ts';
import { ROLLBACK } from '../../src/features/cluster/log/names.ts';
import { allReducers } from '../../src/server/wiring/reducers.ts';
import { recordRollbacks } from '../../src/server/wiring/rollbacks.ts';
import { ADMIN } from '../core/roster/site.ts';
import { MemoryEngine, Shelf } from '../features/cluster/log/memory-engine.ts';
import { logStore } from '../features/cluster/log/node.ts';
import { createTestApp } from '../support/app.ts';

/** A report that a node has written, about the hook of hv1 and the agent of kvm1. It must never be written again. */
const STORED = readFileSync(new URL('../features/cluster/log/fixture-v12-rollback/report.deflate', import.meta.url));

function edited(change: (text: string) => string): Buffer {
  return deflateRawSync(change(inflateRawSync(STORED).toString()));
}

async function start(t: TestContext, options = {}) {
  const shelf = new Shelf();
  // The app has the state. With one node, the store needs no claims.
  const reducers = Object.assign(allReducers(), { requirementsOf: () => ({ claims: [], changes: [] }) });
  const store = logStore(t, new MemoryEngine(shelf), { reducers, ...options });
  const app = await createTestApp({ store });
  const parts = {
    ...app,
    cluster: store,
    cases: app,
    states: { hosts: app.hostWait.site.agents, roster: app.hostWait.site.roster },
    log: { warn: () => undefined },
  };

  let reports = 0;
  const report = async (value: Buffer = STORED) => {
    shelf.change({ put: [[`${ROLLBACK}n2/${++reports}`, value]] });
    await store.barrier();
  };
  const allocate = (vm_id: string) =>
    app.allocations.allocate(ADMIN, { network: 'default', owner: { vm_id, nic: '' }, attributes: {} });
  return { app, report, allocate, record: () => recordRollbacks(parts) };
}

describe("a node's report of a loss", () => {
  it('a report holds up new VMs at once, but no known VM, and then becomes a wait for its hosts', async (t) => {
    const { app, report, allocate, record } = await start(t);
    await allocate('known');

    await report();
    await assert.rejects(allocate('new'), { code: 'agents_pending', message: /database has lost changes/ });
    await allocate('known');

    await record();
    assert.deepEqual(app.hostWait.report?.hosts, ['hv1', 'kvm1']);
    await app.hostWait.resume(ADMIN);
    await allocate('new');
  });

  it('a second report of the same loss only adds its hosts, and adds none after resume', async (t) => {
    const { app, report, record } = await start(t);
    await report();
    await record();
    await app.hostWait.resume(ADMIN, 'hv1');
    await app.hostWait.resume(ADMIN, 'kvm1');

    await report();
    await report(edited((text) => text.replaceAll('hv1', 'hv2').replaceAll('kvm1', 'kvm2')));
    await record();
    assert.deepEqual(app.hostWait.report?.hosts, ['hv2', 'kvm2']);

    await app.hostWait.resume(ADMIN);
    await report(edited((text) => text.replaceAll('hv1', 'hv3')));
    await record();
    assert.deepEqual([app.hostWait.report, app.hostWait.site.roster.generationOf(SITE_REALM)], [undefined, 1]);
  });

  it('a network waits for resume if only the lost state had VMs in it that no host offers', async (t) => {
    const { app, report, record } = await start(t);
    await report(edited((text) => text.replace('"networks":[]', '"networks":["default","lost"]')));
    await record();
    assert.deepEqual(app.hostWait.site.roster.unofferedNetworks, ['default']);
  });

  it('a report keeps holding up new VMs while the log has the format of 1.2.0', async (t) => {
    const { report, allocate, record } = await start(t, { format: 11 });
    await report();
    await record();
    await assert.rejects(allocate('new'), { code: 'agents_pending' });
  });
});
