import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sized } from '../../../support/size.ts';
import { playFiltered } from '../run.ts';
import { assertSeedsPass } from '../suite.ts';

const SEEDS = sized(30, 120);

it(`an enforcing port filter cuts off no well-behaved guest in ${SEEDS} random simulations`, async () => {
  const counts = await assertSeedsPass(1, SEEDS, playFiltered);
  assert.ok(counts.has('filter: own address: passes'));
  assert.ok(counts.has('filter: address on the disk: blocked'));
});
