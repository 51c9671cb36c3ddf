import assert from 'node:assert/strict';
import { it } from 'node:test';
import { IdleRounds } from '../../../../src/features/hypervisors/agent/idle-rounds.ts';

it('an agent runs its periodic checks less often if the host has many VMs and none of them has changed', () => {
  const records = { all: Array.from({ length: 200 }), changes: 0 };
  const idle = new IdleRounds(records);
  const skips = (length: number) => Array.from({ length }, () => idle.skip());
  assert.deepEqual(skips(4), [false, true, true, false]);
  Object.assign(records, { all: records.all.slice(0, 69), changes: 1 });
  assert.deepEqual(skips(2), [false, false]);
});
