import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sized } from '../../support/size.ts';
import { runSeeds } from './suite.ts';

const ROUNDS = Number(process.env.IPPOOL_ROUNDS ?? sized(12, 1000));
const ON_CLUSTERS = Math.max(Math.min(ROUNDS, 2), Math.ceil(ROUNDS / 20));
/** The few seeds of the quick size do not reach every route. */
const REACHES_ALL = sized(false, true);

describe('the seeds of the workload', () => {
  it(`random sequences of API requests break no invariant on the journal store${REACHES_ALL ? ', and every route succeeds in some of them' : ''}`, async () => {
    const { neverSucceeded, servedExpiries } = await runSeeds('journal', ROUNDS);
    if (!REACHES_ALL) return;
    assert.deepEqual(neverSucceeded, []);
    assert.ok(servedExpiries > 0, 'no lease expired while an agent served it');
  });
  it('random sequences of API requests break no invariant on PostgreSQL', () => runSeeds('postgres', ON_CLUSTERS));
  it('random sequences of API requests break no invariant on etcd', () => runSeeds('etcd', ON_CLUSTERS));
});
