import assert from 'node:assert/strict';
import { it } from 'node:test';
import { scheduleOf } from '../../../../src/config/schedule.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { InstallationState } from '../../../../src/core/installation/state.ts';
import { createTestApp } from '../../../support/app.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { SCOPE } from '../../../support/service.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

it('a scheduled job runs only once if two nodes start it at the same time', async (t) => {
  const shelf = new Shelf();
  const schedules = new Map([['ip_conflicts', scheduleOf('0 * * * *')]]);
  const start = async (node: string) => {
    const pool = new AddressSpace();
    const installation = new InstallationState();
    const engine = new MemoryEngine(shelf);
    const store = logStore(t, engine, { node, reducers: reducersOf(pool, undefined, installation) });
    const app = await createTestApp({ store, pool, installation, schedules, timeoutMs: 60_000 });
    await app.jobs.runDue(); // learns the next time
    app.pass(3_600_000);
    return { jobs: app.jobs, engine, runs: t.mock.method(app.jobs, 'run').mock };
  };
  const a = await start('n1');
  const b = await start('n2');
  // The other node runs the job between the decision of this one and its commit.
  const append = a.engine.append.bind(a.engine);
  a.engine.append = async (...args) => {
    a.engine.append = append;
    await b.jobs.runDue();
    return append(...args);
  };
  await a.jobs.runDue();
  assert.deepEqual([a.runs.callCount(), b.runs.callCount()], [0, 1]);
  assert.ok(a.jobs.list(SCOPE).find(({ name }) => name === 'ip_conflicts')?.last, 'both know the result');
});
