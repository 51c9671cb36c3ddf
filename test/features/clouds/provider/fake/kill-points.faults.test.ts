import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MARK_TAG } from '../../../../../src/features/clouds/drift/action.ts';
import type { Fate, WriteFaults } from '../../../../../src/features/clouds/provider/fake/control-plane.ts';
import { World } from '../../service/execution/nodes.ts';
import { runKillPoints } from '../kill-points.ts';
import { LAB, writableFake } from './writable.ts';

const MINUTE = 60_000;

const THROTTLING: Readonly<Record<string, (attempt: number) => boolean>> = {
  'no throttling': () => false,
  'the first two attempts throttled': (attempt) => attempt <= 2,
  'every other attempt throttled': (attempt) => attempt % 2 === 1,
};

/** The first request of each operation for each CIDR has this fate. */
function first(fate: Fate): NonNullable<WriteFaults['fate']> {
  const seen = new Set<string>();
  return ({ operation, cidr }) => (seen.size < seen.add(`${operation} ${cidr}`).size ? fate : undefined);
}

const FAULTS: Readonly<Record<string, (random: () => number) => WriteFaults>> = {
  'no lag': () => ({}),
  'reads 4 minutes behind': () => ({ staleMs: () => 4 * MINUTE }),
  'lost responses, and reads that are behind at random': (random) => ({
    fate: first('lost_response'),
    staleMs: () => (random() < 0.5 ? 4 * MINUTE : 0),
  }),
  'lost requests': () => ({ fate: first('lost_request') }),
  'requests 6 minutes late, and reads 4 minutes behind': () => ({
    fate: first({ lateMs: 6 * MINUTE }),
    staleMs: () => 4 * MINUTE,
  }),
};

describe('the executor, killed at each point of each kind of action', () => {
  for (const [throttling, isThrottled] of Object.entries(THROTTLING)) {
    for (const [lag, faultsOf] of Object.entries(FAULTS)) {
      it(`at whichever step ippool is killed, each change to the fake cloud takes effect once (${throttling}; ${lag})`, async () => {
        const world = new World();
        const site = writableFake(() => world.now);
        const { control } = site.fake;
        const begin = () => (control.faults = faultsOf(world.random));
        const options = { world, isThrottled, stepMs: 1.5 * MINUTE, begin };
        // Without a parent, the fake would create a subnet twice, instead of refusing the second.
        const { cidrs, points } = await runKillPoints({ ...site, place: LAB }, options);

        const calls = control.calls.slice(1); // the first has created the subnet of somebody else
        const effects = calls.filter(({ effect }) => effect);
        for (const cidr of cidrs) {
          assert.deepEqual(
            effects.filter((call) => call.cidr === cidr).map(({ operation }) => operation),
            ['CreateSubnet', 'AddTags', 'AddTags', 'RemoveTags', 'DeleteSubnet'],
          );
        }
        const created = new Set(
          effects.map(({ effect }) => (effect?.before ? undefined : effect?.after?.tags?.[MARK_TAG])),
        );
        for (const { operation, effect } of effects) {
          if (operation === 'DeleteSubnet') assert.ok(created.has(effect?.before?.tags?.[MARK_TAG] ?? ''));
        }
        assert.equal(effects.length, 7 * cidrs.length);
        for (const moment of ['before', 'after']) {
          for (const step of ['call_begun', 'CreateSubnet', 'AddTags', 'call_ended', 'proposal_ended']) {
            assert.ok(points.includes(`create_subnet: ${moment} ${step}`), `no kill ${moment} ${step}`);
          }
        }
      });
    }
  }
});
