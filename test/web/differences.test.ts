import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { settingDifferencesOf } from '../../src/web/network/differences.ts';

describe('the differences of two settings', () => {
  it('the console shows which settings a network update changed, removed, or added, and does not show an omitted CIDR as removed', () => {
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
});
