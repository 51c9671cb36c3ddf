import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sized } from '../../support/size.ts';
import { summaryOf } from './refusals/summary.ts';
import { STEPS } from './steps/mix.ts';
import { assertSeedsPass } from './suite.ts';

const SEEDS = sized(100, 1000);

it(`in ${SEEDS} random simulations of all operations, an address that an agent still serves to one VM is never given to another VM`, async (t) => {
  const counts = await assertSeedsPass(1, SEEDS);
  for (const line of summaryOf(counts)) t.diagnostic(line);
  assert.ok(counts.has('link: made') && counts.has('link: ended'));
  assert.ok(counts.has('evacuate: moved'));
  assert.ok(counts.has('exception: ended'));
  assert.ok(counts.has('allocate a disputed address: address_reserved'));
  assert.ok(counts.has('remedy: a new token'));
  assert.ok(counts.has('status: a wrong address') && counts.has('status: a shared name'));
  const hasSucceeded = (name: string) => counts.has(`${name}: done`) || counts.has(`${name}: paused`);
  const names = STEPS.map(({ name }) => name);
  assert.deepEqual(
    names.filter((name) => !hasSucceeded(name)),
    [],
  );
});
