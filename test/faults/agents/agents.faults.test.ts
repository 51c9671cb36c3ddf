import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sized } from '../../support/size.ts';
import { summaryOf } from './refusals/summary.ts';
import { STEPS } from './steps/mix.ts';
import { assertSeedsPass } from './suite.ts';

const SEEDS = sized(100, 1000);
const MAX_MORE_SEEDS = 200;
const OUTCOMES = [
  'link: made',
  'link: ended',
  'evacuate: moved',
  'exception: ended',
  'allocate a disputed address: address_reserved',
  'remedy: a new token',
  'status: a wrong address',
  'status: a shared name',
];

it(`in ${SEEDS} random simulations of all operations, an address that an agent still serves to one VM is never given to another VM`, async (t) => {
  const counts = await assertSeedsPass(1, SEEDS);
  for (const line of summaryOf(counts)) t.diagnostic(line);

  const hasSucceeded = (name: string) => counts.has(`${name}: done`) || counts.has(`${name}: paused`);
  const unseen = () => [
    ...OUTCOMES.filter((outcome) => !counts.has(outcome)),
    ...STEPS.map(({ name }) => name).filter((name) => !hasSucceeded(name)),
  ];
  // Each new request of the agent changes all runs, so a rare outcome may need some more seeds.
  for (let seed = SEEDS + 1; seed <= SEEDS + MAX_MORE_SEEDS && unseen().length > 0; seed++) {
    for (const [outcome, count] of await assertSeedsPass(seed, seed)) counts.set(outcome, count);
  }
  assert.deepEqual(unseen(), []);
});
