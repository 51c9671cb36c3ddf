import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Caller } from './caller.ts';
import { scratch, serve } from './serving.ts';

// The short form of kill.faults.test.ts.

describe('a server that is killed with SIGKILL and restarted', () => {
  it('a server keeps its allocations and releases across SIGKILL and a restart', async (t) => {
    const options = { data: scratch(t), args: ['--network', '10.9.0.0/24'] };
    const first = await serve(t, options);
    const caller = new Caller(first.url);
    t.after(() => caller.close());
    const kept = await caller.allocate('kept');
    const repeated = await caller.allocate('kept');
    assert.deepEqual([kept.status, repeated.status, repeated.body.ip], [201, 200, kept.body.ip]);
    assert.equal((await caller.allocate('released')).status, 201);
    assert.equal((await caller.release('released')).status, 200);
    assert.deepEqual(await first.kill('SIGKILL'), { code: null, signal: 'SIGKILL' });

    const second = await serve(t, options);
    const again = new Caller(second.url);
    t.after(() => again.close());
    assert.deepEqual(await again.held(), [['kept', kept.body.ip]]);
    const afterRestart = await again.allocate('kept');
    assert.deepEqual([afterRestart.status, afterRestart.body.ip], [200, kept.body.ip]);
    const added = await again.allocate('new');
    assert.equal(added.status, 201);
    assert.notEqual(added.body.ip, kept.body.ip);
    assert.deepEqual(await second.stop(), { code: 0, signal: null });
  });
});
