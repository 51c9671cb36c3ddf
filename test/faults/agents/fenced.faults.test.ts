import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sized } from '../../support/size.ts';
import { playFenced } from './run.ts';
import { assertSeedsPass } from './suite.ts';

const SEEDS = sized(40, 400);

it(`in ${SEEDS} random simulations that fence hosts and move VMs, an address that an agent still serves is never given to another VM`, async () => {
  const counts = await assertSeedsPass(1, SEEDS, playFenced);
  assert.ok(counts.has('fenced failover: done'));
  assert.ok(counts.has('failover after a reboot: done'));
  assert.ok(counts.has('start a second guest: refused'));
  assert.ok(counts.has('many second guests: done') && counts.has('slow writes: done'));
});
