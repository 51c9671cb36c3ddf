import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { DriftEvent } from '../../../../src/features/observed/records/events.ts';
import { DriftReducer } from '../../../../src/features/observed/records/reducer.ts';
import { Random, SEED } from '../../../faults/random.ts';

const NAMES = ['a', 'b', 'c'] as const;

function eventsAt(random: Random, at: number): DriftEvent[] {
  const one = random.pick(NAMES);
  const other = random.pick(NAMES);
  const origin = { at, actor: 'test', request_id: 'r' };
  const link = { block: one, observation: other } as const;
  const drift = { drift: one, kind: 'moved', subject: '10.0.0.0/24' } as const;
  const source = { provider: 'p', account: 'aws:1', region: '', resource_kind: 'subnet', resource_id: other } as const;
  return [
    { type: 'link_set', ...link, ...source, ...origin },
    { type: 'link_removed', ...link, ...origin },
    { type: 'vrf_mapped', observation: one, to_vrf: other, ...origin },
    { type: 'vrf_unmapped', observation: one, ...origin },
    { type: 'drift_rule_set', name: one, to_vrf: other, ...origin },
    { type: 'drift_rule_removed', name: one, ...origin },
    { type: 'drift_ignored', drift: one, reason: other, until: at + 1 + random.below(20), ...origin },
    { type: 'drift_unignored', drift: one, ...origin },
    { type: 'address_declined', block: one, address: other, provider: 'p', ...origin },
    { type: 'decline_lifted', block: one, address: other, ...origin },
    { type: 'drift_found', ...drift, severity: 'warning', problem: other, ...origin },
    { type: 'drift_resolved', ...drift, ...origin },
  ];
}

describe('the event family of drift', () => {
  it(`drift records restored from a snapshot equal those built from all events, even with out-of-order timestamps, seed ${SEED}`, () => {
    const random = new Random(SEED);
    const reducer = new DriftReducer();
    assert.deepEqual(
      eventsAt(random, 0).map(({ type }) => type),
      reducer.types,
    );
    const stateOf = ({ records }: DriftReducer) => [
      records.snapshot(),
      records.linkCount,
      NAMES.map((key) => records.linksOf(key)),
    ];
    let restored = reducer.offline.empty();
    for (let step = 0; step < 3000; step++) {
      const event = random.pick(eventsAt(random, step + random.below(10)));
      for (const each of [reducer, restored]) each.apply(event);
      assert.deepEqual(stateOf(restored), stateOf(reducer), `step ${step}`);
      if (step % 7 > 0) continue;
      restored = reducer.offline.empty();
      for (const each of reducer.snapshot()) restored.apply(each);
    }
  });

  it('when a user ignores a drift finding, ippool deletes earlier requests to ignore findings if they have expired', () => {
    const reducer = new DriftReducer();
    for (const at of [0, 10]) {
      reducer.apply({
        type: 'drift_ignored',
        drift: `d${at}`,
        reason: 'x',
        until: at + 10,
        at,
        actor: 'a',
        request_id: 'r',
      });
    }
    assert.equal([...reducer.snapshot()].length, 1);
  });

  it('the store treats two concurrent changes to drift records as conflicting, but recording a drift notification conflicts with neither', () => {
    const reducer = new DriftReducer();
    const aspects = eventsAt(new Random(1), 0).map((event) => reducer.requirementsOf([event]).claims.join());
    assert.deepEqual(aspects, [
      ...Array<string>(10).fill('same,drift'),
      ...Array<string>(2).fill('same,drift_announcements'),
    ]);
  });
});
