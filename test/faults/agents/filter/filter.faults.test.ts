import { it } from 'node:test';
import { sized } from '../../../support/size.ts';
import { playFiltered } from '../run.ts';
import { assertSeedsReach } from '../suite.ts';

const SEEDS = sized(10, 120);

it(`an enforcing port filter cuts off no well-behaved guest in ${SEEDS} random simulations`, async () => {
  await assertSeedsReach(SEEDS, playFiltered, ['filter: own address: passes', 'filter: address on the disk: blocked']);
});
