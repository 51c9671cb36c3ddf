import assert from 'node:assert/strict';
import { it } from 'node:test';
import { STEPS } from './steps/mix.ts';
import { assertSeedsPass } from './suite.ts';

it('keeps the rule in 1,000 seeds of the simulation of agents, in which every kind of step succeeds', async () => {
  const counts = await assertSeedsPass(101, 1100);
  const hasSucceeded = (name: string) => counts.has(`${name}: done`) || counts.has(`${name}: paused`);
  const names = STEPS.map(({ name }) => name);
  assert.deepEqual(
    names.filter((name) => !hasSucceeded(name)),
    [],
  );
});
