import assert from 'node:assert/strict';
import { it } from 'node:test';
import { FAULTS } from './steps/faults.ts';
import { OPERATOR } from './steps/operator.ts';
import { USERS } from './steps/users.ts';
import { assertSeedsPass } from './suite.ts';

it('keeps the rule in 1,000 seeds of the simulation of agents, in which every kind of step succeeds', async () => {
  const counts = await assertSeedsPass(101, 1100);
  const hasSucceeded = (name: string) => counts.has(`${name}: done`) || counts.has(`${name}: paused`);
  const names = [...USERS, ...OPERATOR, ...FAULTS].map(({ name }) => name);
  assert.deepEqual(
    names.filter((name) => !hasSucceeded(name)),
    [],
  );
});
