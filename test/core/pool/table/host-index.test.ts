import assert from 'node:assert/strict';
import { it } from 'node:test';
import { finish } from '../../../../src/base/collections/steps.ts';
import { PoolError } from '../../../../src/base/errors.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import type { LocatedAllocation } from '../../../../src/core/pool/allocation/located-allocation.ts';
import { storedNamesOf } from '../../../../src/core/pool/allocation/stored-names.ts';
import { isOnHost } from '../../../../src/core/pool/decide/host.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { violation } from '../../../../src/core/pool/rules/invariants.ts';
import { snapshotOf } from '../../../../src/core/pool/snapshot/snapshot.ts';
import { HostIndex } from '../../../../src/core/pool/table/host-index.ts';
import { Random, SEED } from '../../../faults/random.ts';
import { sized } from '../../../support/size.ts';
import { decideAny } from '../any-change.ts';

const HOSTS = ['hv1', 'hv2', 'hv3'];
const NAMES = ['web', 'Web.', 'db', 'db.vm.test'];
const STEPS = 150;

it(`the indexes by host and by name match a full scan after any sequence of changes, whenever they are built, seed ${SEED}`, () => {
  let compared = 0;
  for (let round = 0; round < sized(30, 300); round++) {
    const random = new Random(SEED + round);
    const pool = new AddressSpace();
    // In every other round, the first lookup comes between the preparation of a split, merge, or move and its event.
    const firstLookup = round % 2 === 0 ? random.below(STEPS) : STEPS;
    let isIndexed = false;
    // In every third round, a lookup begins earlier, and takes one step for each event.
    const slow = round % 3 === 0 ? [pool.onHost('hv1', Infinity), pool.named(['web'], Infinity)] : [];

    for (let step = 0; step < STEPS; step++) {
      for (const event of changeOf(pool, random, step)) {
        assert.equal(violation(pool, event), undefined);
        const isPrepared = event.type === 'networks_reshaped' && random.below(3) > 0;
        const leftovers = isPrepared ? finish(pool.prepare(event)) : undefined;
        isIndexed ||= isPrepared || step >= firstLookup;

        if (step > firstLookup - 10) for (const lookup of slow) lookup.next();
        if (isIndexed) compared += check(pool);
        pool.apply(event);
        if (isIndexed) check(pool);
        if (leftovers) finish(leftovers);
      }
    }

    const copy = new AddressSpace();
    for (const event of snapshotOf(pool)) copy.apply(event);
    assert.equal(check(copy), check(pool));
  }
  assert.ok(compared > 1000, `only ${compared} allocations were compared`);
});

it(`a host's list of records stays complete while it grows and shrinks, seed ${SEED}`, () => {
  const random = new Random(SEED);
  const index = new HostIndex();
  const model = new Map<number, string>();

  for (let step = 0; step < 2000; step++) {
    const record = 2 ** 32 - 1 - random.below(300);
    if (random.below(2000) < step) {
      index.delete('hv1', record);
      model.delete(record);
    } else {
      index.add('hv1', record, `net-${record % 7}`);
      model.set(record, `net-${record % 7}`);
    }
    assert.deepEqual(new Map(index.recordsOf('hv1')), model);
    assert.equal(index.countOf('hv1'), model.size);
  }
});

/** Returns a random change in which most allocations get a host and names. */
function changeOf(pool: AddressSpace, random: Random, step: number): PoolEvent[] {
  try {
    return decideAny(pool, random, { at: 1000 * (step + 2), actor: 'ci', request_id: `q${step}` }).map((event) => {
      const setsHost = event.type === 'ip_allocated' || event.type === 'ip_updated' || event.type === 'ip_adopted';
      if (!setsHost || random.below(4) === 0) return event;
      const further = { migrating_to: random.pick(HOSTS), meta: { aliases: ['web'], ptr: random.pick(NAMES) } };
      const names = event.vm_id !== '' && { hostname: random.pick(NAMES), ...(random.below(4) === 0 && further) };
      return { ...event, host: random.pick(HOSTS), ...names };
    });
  } catch (error) {
    if (error instanceof PoolError) return [];
    throw error;
  }
}

/** Compares the lookups with a scan, and returns the number of allocations that have a host. */
function check(pool: AddressSpace): number {
  const all = [...pool.networks]
    .sort((a, b) => a.sequence - b.sequence)
    .flatMap((network) => [...network.allocations()].map((allocation) => ({ network, allocation })));
  const scan = (host: string) => all.filter(({ allocation }) => allocation.attributes.host === host);
  const used = HOSTS.filter((host) => scan(host).length > 0);

  for (const host of HOSTS) {
    assert.deepEqual(pool.ofHost(host).map(textOf), scan(host).map(textOf));
    assert.equal(pool.hasHost(host), used.includes(host));
    const placed = all.filter(({ allocation }) => isOnHost(allocation.attributes, host));
    assert.deepEqual(finish(pool.onHost(host, Infinity))?.map(textOf).sort(), placed.map(textOf).sort());
  }
  for (const name of ['web', 'db.vm.test']) {
    const named = all.filter(({ allocation }) => storedNamesOf(allocation.attributes).includes(name));
    const found = finish(pool.named([name], Infinity));
    if (named.some(({ allocation }) => allocation.vm_id === '')) assert.equal(found, undefined);
    else if (found) assert.deepEqual(found.map(textOf).sort(), named.map(textOf).sort());
  }
  assert.deepEqual([...pool.hosts()].sort(), used);
  return used.flatMap(scan).length;
}

function textOf({ network, allocation }: LocatedAllocation): string {
  return `${network.id} ${network.vrf} ${network.ipAt(allocation.offset)} ${allocation.vm_id}`;
}
