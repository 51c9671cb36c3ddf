import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import type { Allocation } from '../../../src/core/pool/allocation/allocation.ts';
import { AllocationRecords } from '../../../src/core/pool/table/allocation-records.ts';
import type { IpAllocated } from '../../../src/core/pool/events/events.ts';
import { RecordCursor } from '../../../src/core/pool/table/record-cursor.ts';
import { hasMetadata } from '../../../src/core/pool/network/metadata.ts';
import type { Network } from '../../../src/core/pool/network/network.ts';
import { isSameHost, isSameVm } from '../../../src/core/pool/owner/normalize.ts';
import { mentions } from '../../../src/core/engine/queries/mentions.ts';
import { predicateOf } from '../../../src/core/allocations/list-predicate.ts';
import type { ListFilter } from '../../../src/core/allocations/listing.ts';
import type { Scope } from '../../../src/core/engine/scope/scope.ts';
import { createTestApp, NOW } from '../../support/app.ts';
import { ELSEWHERE, SCOPE } from '../../support/service.ts';
import { sized } from '../../support/size.ts';

const LIMITED = { ...SCOPE, networks: new Set(['default']) };
const UUID = '0a1b2c3d-0000-4000-8000-00000000abcd';
const ipAt = (n: number) => `10.0.${(n >> 8) + 1}.${n & 255}`;

/** A network with plain allocations at the even places. */
async function startSite(count: number, more: Partial<IpAllocated> = {}) {
  const { listing, pool } = await createTestApp({ cidr: '10.0.0.0/16' });
  const add = (n: number, own: Partial<IpAllocated>) =>
    pool.apply({ type: 'ip_allocated', ip: ipAt(n), vm_id: `vm-${n}`, ...ELSEWHERE, ...own });
  const release = (n: number) => pool.apply({ type: 'ip_released', ip: ipAt(n), vm_id: `vm-${n}`, ...ELSEWHERE });
  for (let n = 0; n < count; n++) add(2 * n, more);
  const list = async (filter: ListFilter, scope: Scope = SCOPE) => {
    const found = [];
    for await (const slice of listing.list(scope, filter)) found.push(...slice.map(({ allocation }) => allocation));
    return found;
  };
  return { add, release, list, network: pool.network('default') };
}

/** What a filter without a match takes, in glances. */
function workOf(network: Network, filter: ListFilter): number {
  return [...network.scan(predicateOf(SCOPE, filter, NOW))].reduce<number>((sum, step) => sum + Number(step), 0);
}

/** The obvious way. */
function isMatch(allocation: Allocation, filter: ListFilter): boolean {
  const { vm_id, attributes } = allocation;
  const { vmId, vmIdPrefix = '', hostname, tag, text, expiresWithin = Infinity, isMissing } = filter;
  return (
    (vmId === undefined || isSameVm(vm_id, vmId)) &&
    vm_id.startsWith(vmIdPrefix) &&
    (hostname === undefined || isSameHost(attributes.hostname, hostname)) &&
    (tag === undefined || attributes.tags?.includes(tag) === true) &&
    (text === undefined || mentions(allocation, text)) &&
    (attributes.expires_at ?? Infinity) <= NOW + expiresWithin * 1000 &&
    (isMissing !== true || attributes.missing_since !== undefined) &&
    hasMetadata(attributes.meta, filter)
  );
}

/** Few words, so that filters match: with capitals, what JSON escapes, two bytes, and a Kelvin sign, whose small letter is k. */
const WORDS = ['web', 'WEB.', 'a"b\\c', 'Ärger', 'web-日本', '\u212Aiel', 'kiel', 'x'.repeat(70)];
const word = fc.constantFrom(...WORDS);
const vm = fc.constantFrom(...WORDS, UUID, UUID.toUpperCase(), UUID.replace('a', 'A'));
const anyAllocation = fc.record(
  {
    vm_id: vm,
    hostname: word,
    description: word,
    tags: fc.array(word, { maxLength: 2 }),
    expires_at: fc.constantFrom(NOW + 1000, NOW + 1001, NOW + 60_000),
    missing_since: fc.constant(NOW),
    meta: fc.record({ role: word, labels: fc.record({ team: word }) }, { requiredKeys: [], noNullPrototype: true }),
  },
  { requiredKeys: ['vm_id'] },
);
const part = fc.tuple(word, fc.nat(3), fc.integer({ min: 2, max: 9 })).map(([all, from, to]) => all.slice(from, to));
const label = word.map((value) => `team=${value}`);
const condition = fc.oneof<fc.Arbitrary<ListFilter>[]>(
  fc.record({ text: fc.oneof(part, word, label).map((text) => text.toLowerCase()) }),
  fc.record({ vmId: vm }),
  fc.record({ vmIdPrefix: part }),
  fc.record({ hostname: word }),
  fc.record({ tag: word }),
  fc.record({ role: word }),
  fc.record({ label }),
  fc.record({ expiresWithin: fc.constantFrom(1, 60) }),
  fc.constant({ isMissing: true }),
);
const anyFilter = fc.tuple(condition, fc.option(condition, { freq: 2 })).map(([a, b]) => ({ ...a, ...b }));

describe('a filtered list of allocations', () => {
  it('filtering the allocation list gives the same result as checking every allocation, also after more allocations are added', async () => {
    const round = fc.tuple(fc.array(anyAllocation, { minLength: 4 }), fc.array(anyFilter, { minLength: 8 }));
    await fc.assert(
      fc.property(fc.array(round, { minLength: 3, maxLength: 3 }), async (rounds) => {
        const { add, list, network } = await startSite(600);
        let n = 0;
        for (const [allocations, filters] of rounds) {
          for (const each of allocations) add(38 * n + 1, { ...each, nic: `eth${n++}` });
          const all = [...network.allocations()];
          for (const filter of filters) {
            const expected = all.filter((allocation) => isMatch(allocation, filter));
            assert.deepEqual(await list(filter), expected);
            assert.deepEqual(await list(filter, LIMITED), expected);
          }
        }
      }),
      { numRuns: sized(4, 25) },
    );
  });

  const RARE: Record<string, [Partial<IpAllocated>, ListFilter]> = {
    VM: [{ vm_id: UUID }, { vmId: UUID.toUpperCase() }],
    text: [{ description: 'The Needle' }, { text: 'needle' }],
    tag: [{ tags: ['gold'] }, { tag: 'gold' }],
    label: [{ meta: { labels: { team: 'web' } } }, { label: 'team=web' }],
    'lease expiry': [{ expires_at: NOW + 1000 }, { expiresWithin: 60 }],
    'missing VM': [{ missing_since: NOW }, { isMissing: true }],
  };
  for (const [name, [rare, filter]] of Object.entries(RARE)) {
    it(`listing allocations with a ${name} filter reads only the one matching allocation out of thousands`, async (t) => {
      const { add, list } = await startSite(3000, { expires_at: NOW + 3_600_000 });
      add(5001, rare);
      const read = t.mock.method(AllocationRecords.prototype, 'read');
      assert.equal((await list(filter)).length, 1);
      assert.ok(read.mock.callCount() <= 2, `${read.mock.callCount()} allocations were read`);
    });
  }

  it('filtering allocations by tag avoids reading most non-matching records, yet finds a match that is added during the scan', async (t) => {
    const { add, release, network } = await startSite(3000);
    add(3001, { description: 'long enough for a block with larger slots', tags: ['gold'] });
    release(2000); // the next allocation of this size gets its slot
    const nearby = t.mock.getter(RecordCursor.prototype, 'factsNearby');
    const found = [];
    for (const step of network.scan(predicateOf(SCOPE, { tag: 'gold' }, NOW))) {
      if (typeof step === 'number' || found.push(step.vm_id) > 1) continue;
      assert.ok(nearby.mock.callCount() < 10, `${nearby.mock.callCount()} of 1,500 allocations were looked at`);
      add(5001, { vm_id: 'v', tags: ['gold'] });
    }
    assert.deepEqual(found, ['vm-3001', 'v']);
  });

  it('a filtered scan of allocations counts non-matching records as work when it decides whether to pause for other requests', async () => {
    const { network } = await startSite(4000);
    const work = workOf(network, { tag: 'gold' });
    assert.ok(work >= 500 && work < 550, `${work} glances`);
  });

  it('a scan of a sparsely used /8 counts empty address ranges as work when it decides whether to pause for other requests', async () => {
    const { pool } = await createTestApp({ cidr: '10.0.0.0/8' });
    for (let n = 0; n < 100; n++) {
      pool.apply({ type: 'ip_allocated', ...ELSEWHERE, ip: `10.${n}.0.5`, vm_id: `vm-${n}` });
    }
    const work = workOf(pool.network('default'), { tag: 'gold' });
    assert.ok(work >= 100 * 32, `${work} glances`);
  });

  it('a text search counts building its index as work when it decides whether to pause for other requests', async () => {
    const { network } = await startSite(5);
    const first = workOf(network, { text: 'none' });
    const second = workOf(network, { text: 'none' });
    assert.ok(first > second + 1000, `${first} glances, and then ${second}`);
  });

  it('the filter for expiring leases finds every lease, even if more than 4,000 expire at once', async () => {
    const { add, list } = await startSite(4100, { expires_at: NOW + 60_000 });
    add(1, { expires_at: NOW + 60_001 });
    assert.equal((await list({ expiresWithin: 60 })).length, 4100);
  });

  it('a repeated text search uses an index instead of scanning every allocation, unless the caller is limited to some networks', async (t) => {
    const { list } = await startSite(3000);
    for (const text of ['needle', 'needle']) await list({ text });
    const contains = t.mock.method(RecordCursor.prototype, 'contains');
    for (const text of ['needle', 'zq']) await list({ text });
    await list({ role: '=' });
    assert.equal(contains.mock.callCount(), 0);
    const nearby = t.mock.getter(RecordCursor.prototype, 'factsNearby');
    await list({ text: 'needle' }, LIMITED);
    await list({ tag: 'gold' }, LIMITED);
    assert.deepEqual([contains.mock.callCount(), nearby.mock.callCount()], [3000, 0]);
  });
});
