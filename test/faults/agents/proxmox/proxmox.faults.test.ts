import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sized } from '../../../support/size.ts';
import { assertSeedsPass } from '../suite.ts';
import { playProxmox } from './play.ts';

const SEEDS = sized(40, 400);

it(`in ${SEEDS} random simulations of Proxmox failovers, an address that an agent still serves is never given to another VM`, async () => {
  const counts = await assertSeedsPass(1, SEEDS, playProxmox);
  assert.ok(counts.has('start: taken over without the service'));
  assert.ok(counts.has('destroyed without an answer'));
  assert.ok(counts.has('clone: served before its change'));
  assert.ok(counts.has('restore: done'));
  assert.ok(counts.has('lease without a hook or the service'));
});
