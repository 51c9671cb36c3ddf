import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sized } from '../../support/size.ts';
import { playFenced } from './run.ts';
import { assertSeedsPass } from './suite.ts';

const SEEDS = sized(40, 400);

it(`agents keep a served address from other VMs in ${SEEDS} seeds that fence hosts and move VMs`, async () => {
  const counts = await assertSeedsPass(1, SEEDS, playFenced);
  assert.ok(counts.has('fenced failover: done'));
  assert.ok(counts.has('failover after a reboot: done'));
  assert.ok(counts.has('start a second guest: refused'));
});
