import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSeeds } from './suite.ts';

const ROUNDS = Number(process.env.IPPOOL_ROUNDS ?? 1000);

describe('many seeds of the workload', () => {
  it('pass on the journal, and every route succeeds in some of them', async () => {
    const { neverSucceeded, servedExpiries } = await runSeeds('journal', ROUNDS);
    assert.deepEqual(neverSucceeded, []);
    assert.ok(servedExpiries > 0, 'no lease expired while an agent served it');
  });
  it('pass on PostgreSQL', () => runSeeds('postgres', Math.ceil(ROUNDS / 20)));
  it('pass on etcd', () => runSeeds('etcd', Math.ceil(ROUNDS / 20)));
});
