import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { settingDifferencesOf } from '../../src/web/network/differences.ts';

describe('the differences of two settings', () => {
  it("the console's comparison of a network's settings before and after an update lists only the changed, removed, and added settings", () => {
    const before = {
      network: 'n',
      cidr: '10.0.0.0/24',
      name: 'old',
      tags: ['a'],
      strategy: 'lowest',
      meta: { role: 'web' },
    };
    const after = { network: 'n', name: 'new', tags: ['a', 'b'], strategy: 'lowest', meta: { vlan: 7 } };
    assert.deepEqual(
      settingDifferencesOf(before, after).map(({ name, before: old, after: next }) => `${name}: ${old} → ${next}`),
      ['name: old → new', 'tags: a → a, b', 'role: web → none', 'vlan: none → 7'],
    );
    assert.deepEqual(settingDifferencesOf(before, before), []);
  });

  it('labels, routes, pools, and flags are shown in words instead of JSON', () => {
    const after = {
      unique_mac: true,
      pools: [{ name: 'dhcp', range: '10.0.0.8-10.0.0.9', max_ttl: 60 }],
      meta: { labels: { floor: '2', owner: 'it' }, routes: [{ to: '10.1.0.0/16', via: '10.0.0.1' }] },
    };
    assert.deepEqual(
      settingDifferencesOf({}, after).map((difference) => difference.after),
      ['yes', 'dhcp (range 10.0.0.8-10.0.0.9, maximum TTL 60)', 'floor=2, owner=it', '10.1.0.0/16 via 10.0.0.1'],
    );
  });
});
