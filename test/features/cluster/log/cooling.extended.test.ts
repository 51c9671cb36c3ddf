import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import * as fc from 'fast-check';
import { stateSummaryOf } from '../../../../src/server/migration/checksum.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { snapshotOf } from '../../../../src/core/pool/snapshot/snapshot.ts';
import { ClusterState } from '../../../../src/server/migration/cluster-state.ts';
import { createTestApp, NOW } from '../../../support/app.ts';
import type { NetworkAdded } from '../../../../src/core/pool/events/events.ts';
import { SCOPE } from '../../../support/service.ts';
import { added } from './events.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { sized } from '../../../support/size.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

const OWNERS = 5;
const step = fc.record({
  op: fc.constantFrom('give', 'give', 'give', 'release', 'release', 'pass', 'set', 'shape'),
  owner: fc.nat(OWNERS),
  count: fc.integer({ min: 1, max: 4 }),
  at: fc.option(fc.integer({ min: 1, max: 14 }), { nil: undefined }),
  seconds: fc.constantFrom(1, 20, 70),
  network: fc.constantFrom('default', 'default', 'plain'),
});
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

/** So small that segments end, and snapshots are written, every few changes. */
const SMALL = { segmentBytes: 1000, snapshotBytes: 2000 };

// About 5 s.
describe('cooling and sticky addresses in a shared log', () => {
  /** A service in a cluster with two networks: one whose addresses cool and are sticky, one whose addresses are only sticky. */
  async function service(t: TestContext) {
    const shelf = new Shelf();
    const made = logStore(t, new MemoryEngine(shelf), { node: 'first' });
    await made.open(() => undefined);
    const cooling = { cooldown_seconds: 60, sticky_seconds: 90, cooldown_policy: 'oldest' } as const;
    await made.commit([{ ...added('default', '10.0.0.0/28'), ...cooling, at: NOW }]);
    await made.commit([{ ...added('plain', '10.0.1.0/29'), sticky_seconds: 50, at: NOW } as NetworkAdded]);
    await made.close();
    const pool = new AddressSpace();
    const store = logStore(t, new MemoryEngine(shelf), { node: 'second', reducers: reducersOf(pool), ...SMALL });
    const app = await createTestApp({ store, pool });
    /** The state of a node that starts now. */
    const afresh = async () => {
      const loaded = new AddressSpace();
      await new ClusterState(new MemoryEngine(shelf), 'here', 'word').read(reducersOf(loaded));
      return loaded;
    };
    const take = async ({ op, owner, count, at, seconds, network }: Step) => {
      const who = { vm_id: owner === 0 ? '' : `vm${owner}`, nic: '' };
      if (op === 'pass') {
        app.pass(seconds * 1000);
      } else if (op === 'set') {
        // What is released from now on is remembered otherwise, or not at all.
        const [cooldown_seconds, sticky_seconds] = [count % 2, count > 2 ? 1 : 0].map((each) => each * seconds);
        await app.networks.update(SCOPE, 'default', { cooldown_seconds, sticky_seconds });
      } else if (op === 'shape') {
        // What is remembered outside of the smaller ones is over, when it is large again too.
        const cidr = parseCidr(['10.0.0.0/28', '10.0.0.0/29', '10.0.0.8/29', '10.0.0.4/30'][count - 1] ?? '');
        await app.networks.update(SCOPE, 'default', { cidr });
      } else if (op === 'release') {
        if (owner > 0) await app.allocations.release(SCOPE, { network, owner: who });
        else if (at !== undefined) await app.allocations.releaseByIp(SCOPE, { network, ip: `10.0.0.${at}` });
      } else {
        const ip = at === undefined || network === 'plain' ? {} : { ip: `10.0.0.${at}` };
        const size = count === 1 ? {} : { count };
        await app.allocations.allocate(SCOPE, { network, owner: who, attributes: {}, ...ip, ...size });
      }
    };
    const compare = async () => {
      const loaded = await afresh();
      // The service's clock goes on a little faster while two changes fall into one millisecond.
      for (const each of [pool, loaded]) each.advance(app.clock.now + 1000);
      assert.deepEqual(stateSummaryOf(reducersOf(loaded)), stateSummaryOf(reducersOf(pool)), cooldownsOf(loaded, pool));
    };
    return { pool, take, compare, allocations: app.allocations };
  }

  it('a newly started node knows the same cool-downs and previous owners of addresses as a node that ran all the time', async (t) => {
    await fc.assert(
      fc.property(fc.array(step, { minLength: 10, maxLength: 40, size: 'max' }), async (steps) => {
        const { take, compare } = await service(t);
        for (const each of steps) {
          await take(each).catch((error: unknown) => {
            assert.ok(error instanceof Error && 'code' in error && error.code !== 'internal', String(error));
          });
        }
        await compare();
      }),
      { numRuns: sized(6, 40), endOnFailure: true },
    );
  });

  it("a cluster's log preserves several previous owners of one address", async (t) => {
    const { pool, take, compare } = await service(t);
    const base = { count: 1, at: undefined, seconds: 1, network: 'plain' } as const;
    for (const owner of [1, 2]) {
      await take({ ...base, op: 'give', owner });
      await take({ ...base, op: 'release', owner });
    }
    assert.equal(pool.network('plain').cooldown.returnable().length, 2);
    await compare();
  });

  it("when part of a released range is allocated again, a cluster's log preserves the cool-down of the rest", async (t) => {
    const { pool, take, compare } = await service(t);
    const base = { at: 4, count: 1, seconds: 1, network: 'default' } as const;
    await take({ ...base, op: 'give', owner: 1, count: 4 });
    await take({ ...base, op: 'release', owner: 1, count: 4 });
    await take({ ...base, op: 'give', owner: 1, at: 5 });
    await take({ ...base, op: 'set', owner: 0, count: 2 });
    await take({ ...base, op: 'release', owner: 1 });
    assert.equal(pool.network('default').cooldown.cooling, 3n);
    await compare();
  });

  it('a network that shrinks forgets the cool-downs and previous owners of addresses outside it, even if it grows again', async (t) => {
    const { pool, take, compare } = await service(t);
    const base = { count: 1, seconds: 1, network: 'default', at: undefined } as const;
    // Below what is left in the end, above it, and across its end.
    for (const [owner, at, count] of [
      [1, 1, 1],
      [2, 12, 1],
      [3, 6, 4],
      [4, 2, 1],
    ] as const) {
      await take({ ...base, op: 'give', owner, at, count });
      await take({ ...base, op: 'release', owner });
    }
    for (const count of [2, 4, 1]) {
      await take({ ...base, op: 'shape', owner: 0, count });
      await compare();
    }
    assert.deepEqual(pool.network('default').cooldown.returnable(), []);
  });
});

function cooldownsOf(loaded: AddressSpace, pool: AddressSpace): string {
  const cooldowns = (of: AddressSpace) => [...snapshotOf(of)].filter(({ type }) => type === 'ip_remembered');
  return JSON.stringify({ loaded: cooldowns(loaded), pool: cooldowns(pool) }, undefined, 1);
}
