import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { it } from 'node:test';
import { backgroundWorkers } from '../../../src/server/wiring/background-workers.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { createTestApp } from '../../support/app.ts';

it("shutting down the server's background workers waits for a running job to finish", async (t) => {
  const store = new MemoryStore();
  const cases = await createTestApp({ store });
  const job = new EventEmitter();
  t.mock.method(cases.jobs, 'runDue', () => once(job, 'finished'));
  const quiet = () => undefined;
  const log = { warn: quiet, info: quiet, debug: quiet };
  const config = { webhookAllow: [] };
  const workers = backgroundWorkers({
    cases,
    installation: cases.installation,
    store,
    config,
    log,
    now: () => 0,
  } as never);
  workers.start();
  const order: string[] = [];
  const closed = workers.close().then(() => order.push('closed'));
  await new Promise(setImmediate);
  order.push('job finished');
  job.emit('finished');
  await closed;
  assert.deepEqual(order, ['job finished', 'closed']);
});
