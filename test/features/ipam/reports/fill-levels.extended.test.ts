import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { parseRange } from '../../../../src/base/net/range.ts';
import { decideRelease } from '../../../../src/core/pool/decide/release.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { FillLevels } from '../../../../src/features/ipam/reports/fill-levels.ts';
import { ownerOf, Setting } from '../../../core/pool/setting.ts';

describe('FillLevels', () => {
  it("a warning is logged once when a network's usage passes a threshold, and again only after the usage was clearly below it", async () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/25'); // 126 addresses
    const lines: [level: number, allocated: number][] = [];
    const warn = (facts: object) => {
      const { threshold, allocated } = facts as { threshold: number; allocated: number };
      lines.push([threshold, allocated]);
    };
    const levels = new FillLevels(setting.pool, { warn });
    const deliver = (events: readonly PoolEvent[]) => {
      setting.apply(events);
      levels.add({ position: '1', source: 'own', events });
      return nextTurn();
    };
    const fill = async (to: number) => {
      for (let n = network.count; n < to; n++) await deliver(setting.decide(network, `vm${n}`));
      for (let n = network.count; n > to; n--) {
        const allocation = network.byOwner(ownerOf(`vm${n - 1}`)) ?? assert.fail();
        await deliver(decideRelease(network, allocation, 'released', setting.origin));
      }
    };
    for (const count of [126, 125, 126, 110, 101, 100, 101, 90, 101]) await fill(count);
    assert.deepEqual(lines, [
      [80, 101],
      [90, 114],
      [100, 126],
      [100, 119],
      [90, 107],
      [80, 94],
      [80, 101],
    ]);
  });

  it("a network's utilization warning does not count allocations outside its allocation ranges", () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/24', { ranges: [parseRange('10.0.0.200-10.0.0.203')!] });
    setting.apply(setting.decide(network, 'old', { ip: '10.0.0.10', count: 100, outsideRanges: true }));
    const warnings: string[] = [];
    const start = () => new FillLevels(setting.pool, { warn: (_, text) => warnings.push(text) }).start();
    start();
    setting.apply(setting.decide(network, 'new', { count: 4 }));
    start();
    assert.deepEqual(warnings, ['network n (10.0.0.0/24) has reached 100 %: 4 of 4 addresses are allocated']);
  });
});
