import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { PoolError } from '../../../../src/base/errors.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import type { ImportRow } from '../../../../src/features/ipam/transfer/imports.ts';
import { settled } from '../../../support/manual-store.ts';
import { ipOf, startService } from '../../../support/service.ts';
import { sized } from '../../../support/size.ts';

// Requests start, and commits succeed or fail, in any order. The durable events, in their order, are the truth: at every
// moment, no address may have two owners, and no owner two addresses.

type Step =
  | { readonly do: 'allocate'; readonly vm: number; readonly hostname: string | undefined }
  | { readonly do: 'release'; readonly vm: number }
  | { readonly do: 'releaseByIp'; readonly host: number }
  | { readonly do: 'import'; readonly vms: readonly number[]; readonly host: number | undefined }
  | { readonly do: 'succeed' | 'fail' | 'conflict'; readonly which: number };

const STEP: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      do: fc.constant('allocate' as const),
      vm: fc.nat(7),
      hostname: fc.constantFrom(undefined, 'x', 'y'),
    }),
  },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('release' as const), vm: fc.nat(7) }) },
  {
    weight: 1,
    arbitrary: fc.record({ do: fc.constant('releaseByIp' as const), host: fc.integer({ min: 2, max: 6 }) }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      do: fc.constant('import' as const),
      vms: fc.uniqueArray(fc.nat(7), { minLength: 1, maxLength: 3 }),
      host: fc.option(fc.integer({ min: 2, max: 6 }), { nil: undefined }),
    }),
  },
  { weight: 5, arbitrary: fc.record({ do: fc.constant('succeed' as const), which: fc.nat(7) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constantFrom('fail' as const, 'conflict' as const), which: fc.nat(7) }) },
);

/** One row for each VM, the first with an address; and between them as many rows that change nothing as are decided at once. */
function* importRows(vms: readonly number[], ip: string | undefined): Generator<ImportRow> {
  const cidr = parseCidr('10.0.0.0/29') ?? assert.fail();
  for (const [index, vm] of vms.entries()) {
    const owner = { vm_id: `vm-${vm}`, nic: '' };
    const where = index === 0 && ip !== undefined ? { ip } : {};
    yield { list: 'allocations', index, row: { network: 'default', owner, attributes: { hostname: 'z' }, ...where } };
    for (let i = 0; i < 199; i++) yield { list: 'networks', index: i, row: { cidr } };
  }
}

/** A naive model of the history: owner to address. Throws if an event contradicts it. */
class History {
  readonly held = new Map<string, string>();

  add(event: PoolEvent): void {
    if (event.type === 'ip_allocated') {
      assert.equal(this.held.has(event.vm_id), false, `${event.vm_id} gets a second address`);
      assert.equal([...this.held.values()].includes(event.ip), false, `${event.ip} gets a second owner`);
      this.held.set(event.vm_id, event.ip);
    } else if (event.type === 'ip_released') {
      assert.equal(this.held.get(event.vm_id), event.ip, 'a release of what is not held');
      this.held.delete(event.vm_id);
    } else if (event.type === 'ip_updated') {
      assert.equal(this.held.get(event.vm_id), event.ip, 'an update of what is not held');
    }
  }
}

const EXPECTED = new Set(['pool_exhausted', 'allocation_not_found', 'storage_full', 'conflict']);

async function run(steps: readonly Step[]): Promise<void> {
  const { store, network, allocate, release, releaseByIp, visible, counts, imports } = await startService();
  let importing = 0;
  const history = new History();
  const requests: Promise<void>[] = [];
  /** A response must be true at the moment when it is sent. */
  const request = (promise: Promise<unknown>) => {
    const ended = promise.then(
      () => undefined,
      (error: unknown) => assert.ok(error instanceof PoolError && EXPECTED.has(error.code), String(error)),
    );
    ended.catch(() => undefined); // asserted at the end, with all others
    requests.push(ended);
  };
  const end = (which: number, how: 'succeed' | 'fail' | 'conflict') => {
    const commit = store.commits[which % Math.max(store.commits.length, 1)];
    if (!commit) return;
    if (how === 'succeed') {
      commit.events.forEach((event) => history.add(event));
      commit.succeed();
    } else {
      commit.fail(how === 'fail' ? undefined : new PoolError('conflict', 'another was first'));
    }
  };
  const check = () => {
    assert.deepEqual(new Set(visible()), new Set(history.held.keys()));
    const allocated = history.held.size;
    assert.deepEqual(counts(), { total: 5, allocated, available: 5 - allocated });
    // In-flight events never assign an address to two owners, in whatever order the commits succeed.
    const underWay = store.commits.flatMap(({ events }) => events);
    const given = underWay.flatMap((event) => (event.type === 'ip_allocated' ? event.ip : []));
    assert.equal(new Set([...given, ...history.held.values()]).size, given.length + allocated);
    // An import has addresses on hold before it is committed.
    const free = BigInt(5 - allocated - given.length);
    assert.ok(importing > 0 ? network.free.count <= free : network.free.count === free);
  };
  for (const step of steps) {
    if (step.do === 'allocate') {
      const vm_id = `vm-${step.vm}`;
      request(
        allocate(vm_id, step.hostname).then((allocation) => assert.equal(history.held.get(vm_id), ipOf(allocation))),
      );
    } else if (step.do === 'release') {
      const vm_id = `vm-${step.vm}`;
      request(release(vm_id).then(() => assert.equal(history.held.has(vm_id), false)));
    } else if (step.do === 'import') {
      importing++;
      const rows = importRows(step.vms, step.host === undefined ? undefined : `10.0.0.${step.host}`);
      request(
        imports
          .import({ actor: 'import', requestId: 'i' }, rows, false)
          .then(({ refused }) => {
            const isHeld = (vm: number) => history.held.has(`vm-${vm}`);
            assert.ok(refused.length > 0 || step.vms.every(isHeld), 'all rows or none');
          })
          .finally(() => importing--),
      );
    } else if (step.do === 'releaseByIp') {
      request(releaseByIp(`10.0.0.${step.host}`));
    } else {
      end(step.which, step.do);
    }
    await settled();
    check();
  }
  const all = { done: false };
  const ended = Promise.all(requests).finally(() => (all.done = true));
  ended.catch(() => undefined);
  while (!all.done) {
    end(0, 'succeed');
    await settled();
  }
  await ended;
  check();
}

describe('allocations, in any interleaving', () => {
  it('concurrent requests never allocate an address twice, lose one, or show non-durable state', async () => {
    await fc.assert(
      fc.property(fc.array(STEP, { minLength: 1, maxLength: 60, size: 'max' }), run),
      { numRuns: sized(50, 300) }, // fast-check prints the seed and the shortest steps of a failure
    );
  });
});
