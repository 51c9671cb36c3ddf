import { it } from 'node:test';
import { sized } from '../../../support/size.ts';
import { assertSeedsReach } from '../suite.ts';
import { playProxmox } from './play.ts';

const SEEDS = sized(16, 400);

it(`in ${SEEDS} random simulations of Proxmox failovers, an address that an agent still serves is never given to another VM`, async () => {
  await assertSeedsReach(SEEDS, playProxmox, [
    'start: taken over without the service',
    'destroyed without an answer',
    'clone: served before its change',
    'restore: done',
    'lease without a hook or the service',
  ]);
});
