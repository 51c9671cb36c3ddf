import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { settled } from '../../../support/manual-store.ts';
import { SCOPE, startService } from '../../../support/service.ts';

describe('while a step of a renumbering is committed', () => {
  it("allocation requests in all networks wait while a step of a network's renumbering is being stored", async () => {
    const { add, hold, ask, durable, store, renumberings, renumberingJob } = await startService();
    await add('10.1.0.0/24', 'new');
    await add('10.2.0.0/24', 'other');
    await hold('vm');
    const source = { network: 'default' };
    await durable(renumberings.start(SCOPE, source, 'new'));
    const steps = { job: () => renumberingJob.run(), confirm: () => renumberings.confirm(SCOPE, source, ['vm']) };
    for (const [name, step] of Object.entries(steps)) {
      const ended = step();
      await store.untilCommit();
      const hooks = ['default', 'new', 'other'].map((network) => ask(`${name}-${network}`, { network }));
      await settled();
      assert.equal(store.commits.length, 1, name);
      await durable(Promise.all([ended, ...hooks]));
    }
  });
});
