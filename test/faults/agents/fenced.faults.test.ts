import { it } from 'node:test';
import { sized } from '../../support/size.ts';
import { playFenced } from './run.ts';
import { assertSeedsReach } from './suite.ts';

const SEEDS = sized(16, 400);

it(`in ${SEEDS} random simulations that fence hosts and move VMs, an address that an agent still serves is never given to another VM`, async () => {
  await assertSeedsReach(SEEDS, playFenced, [
    'fenced failover: done',
    'failover after a reboot: done',
    'start a second guest: refused',
    'many second guests: done',
    'slow writes: done',
  ]);
});
