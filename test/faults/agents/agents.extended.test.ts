import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSeed } from './run.ts';
import { Routes } from './service/routes.ts';
import { assertSeedsPass, format } from './suite.ts';

describe('the simulation of agents', () => {
  it('in a few random simulations, an address that an agent still serves to one VM is never given to another VM', async () => {
    await assertSeedsPass(1, 3);
  });

  it('the agent simulation produces exactly the same run for the same random seed', async () => {
    const routes = new Routes();
    const traceOf = async () => (await runSeed(4, routes)).lines.map(format);
    const first = await traceOf();
    assert.ok(first.length > 100);
    assert.deepEqual(await traceOf(), first);
  });
});
