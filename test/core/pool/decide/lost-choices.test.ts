import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Doubts } from '../../../../src/core/engine/commit/doubts.ts';
import { decideAllocate } from '../../../../src/core/pool/decide/allocate.ts';
import type { NetworkSpec } from '../../../../src/core/pool/decide/network.ts';
import { strategyNamed } from '../../../../src/core/pool/space/strategy.ts';
import { ownerOf, rangesOf, Setting } from '../setting.ts';

interface Past {
  readonly cidr?: string;
  /** How many VMs have started, and how many of them have been deleted again. */
  readonly started: number;
  readonly deleted?: number;
  readonly settings?: Omit<NetworkSpec, 'gateway'>;
}

/** Builds the same data at each call, as a backup has it. */
function restore({ cidr = '10.0.0.0/24', started, deleted = 0, settings }: Past) {
  const setting = new Setting();
  const network = setting.add('n', cidr, { sticky_seconds: 604_800, ...settings });
  const strategy = strategyNamed(network.settings.strategy, () => 0);
  let count = 0;

  const start = (vms: number) =>
    Array.from({ length: vms }, () => {
      const spec = { owner: ownerOf(`vm${count++}`), attributes: {} };
      const [event] = decideAllocate(setting.pool, network, spec, strategy, setting.origin, undefined);
      assert.ok(event?.type === 'ip_allocated');
      setting.apply([event]);
      return event.ip;
    });
  start(started);
  for (let vm = 0; vm < deleted; vm++) setting.release(network, `vm${vm}`);

  const doubt = (random: number) => new Doubts(setting.pool, () => random).raise('all');
  return { setting, start, doubt };
}

describe('after ten allocations are lost', () => {
  const PASTS: Record<string, Past> = {
    'a /16 that was never used': { cidr: '10.0.0.0/16', started: 0 },
    'a /64': { cidr: 'fd00::/64', started: 5 },
    'a /24 with 200 VMs': { started: 200 },
    'a /24 whose free addresses are all sticky': { started: 254, deleted: 100 },
    'a /24 with three addresses that were never used': { started: 251, deleted: 100 },
    'a pool': {
      started: 5,
      settings: { pools: [{ name: 'all', range: rangesOf(['10.0.0.1-10.0.0.254'])[0]! }] },
    },
  };

  for (const [title, past] of Object.entries(PASTS)) {
    it(`the next ten VMs get none of those addresses in ${title}, in 100 trials`, () => {
      const lost = restore(past).start(10);
      assert.deepEqual(restore(past).start(10), lost, 'without a doubt, every choice is repeated');

      for (let trial = 0; trial < 100; trial++) {
        const { start, doubt } = restore(past);
        doubt(trial / 100);
        assert.deepEqual(new Set(start(10)).intersection(new Set(lost)), new Set(), `trial ${trial}`);
      }
    });
  }
});

describe('a doubt about the next choices', () => {
  it('two doubts in a row do not add up to a whole round, even if a preview has counted the first', () => {
    const { setting, start, doubt } = restore({ started: 54 });
    doubt(0.5);
    setting.decide(setting.pool.network('n'), 'preview');
    doubt(0.5);
    assert.deepEqual(start(2), ['10.0.0.155', '10.0.0.156']);
  });

  it('the skipped addresses are still given out when no other is left', () => {
    const { start, doubt } = restore({ started: 251, deleted: 100 });
    doubt(0.5);
    assert.equal(new Set(start(103)).size, 103);
  });

  it('sticky addresses stay with their VMs while many others are free', () => {
    const { start, doubt } = restore({ started: 200, deleted: 100 });
    doubt(0.99);
    assert.ok(start(54).every((ip) => Number(ip.split('.')[3]) > 200));
  });

  it('the usual order of sticky addresses returns after a day', () => {
    const { setting, start, doubt } = restore({ started: 254, deleted: 100 });
    doubt(0.5);
    assert.deepEqual(start(1), ['10.0.0.51']);
    setting.pass(86_400);
    assert.deepEqual(start(1), ['10.0.0.1']);
  });

  it('the strategy lowest skips nothing', () => {
    const { start, doubt } = restore({ started: 251, deleted: 100, settings: { strategy: 'lowest' } });
    doubt(0.5);
    assert.deepEqual(start(1), ['10.0.0.252']);
  });
});
