import { it } from 'node:test';
import { assertSeedsPass } from './suite.ts';

it('keeps the rule in 100 seeds of the simulation of agents', async () => {
  await assertSeedsPass(1, 100);
});
