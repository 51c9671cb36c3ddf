import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sized } from '../../../support/size.ts';
import { playFiltered } from '../run.ts';
import { assertSeedsPass } from '../suite.ts';

const SEEDS = sized(30, 120);

it(`cuts off no guest that is right in ${SEEDS} seeds with an enforcing port filter`, async () => {
  const counts = await assertSeedsPass(1, SEEDS, playFiltered);
  assert.ok(counts.has('filter: own address: passes'));
  assert.ok(counts.has('filter: address on the disk: blocked'));
});
