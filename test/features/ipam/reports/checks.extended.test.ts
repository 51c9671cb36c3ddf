import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { dnsNameOf } from '../../../../src/features/checks/name-hashes.ts';
import type { Allocation } from '../../../../src/core/pool/allocation/allocation.ts';
import { AllocationRecords } from '../../../../src/core/pool/table/allocation-records.ts';
import type { IpAllocated } from '../../../../src/core/pool/events/events.ts';
import type { Network } from '../../../../src/core/pool/network/network.ts';
import { createTestApp, NOW } from '../../../support/app.ts';
import { ELSEWHERE, SCOPE } from '../../../support/service.ts';
import { sized } from '../../../support/size.ts';

const ORIGIN = { at: NOW, actor: 'anna', request_id: 'r' };
const NETWORKS = [{ meta: { domain: 'Example.org' } }, {}, { vrf: 'blue', meta: { domain: 'example.org' } }] as const;
const ipAt = (index: number, n: number) => `172.${16 + index}.${(n >> 8) + 1}.${n & 255}`;
const macOf = (n: number) =>
  `52:54:00:00:${[n >> 8, n & 255].map((byte) => byte.toString(16).padStart(2, '0')).join(':')}`;

/** Networks with faultless allocations at the even places: more than a part of the hashes has. */
async function startSite() {
  const { checks, pool } = await createTestApp();
  const placeOf = (index: number, n: number) => {
    const { id, vrfField } = pool.network(`n${index}`);
    return { ...ELSEWHERE, network: id, ...vrfField, ip: ipAt(index, n) };
  };
  const add = (index: number, n: number, more: Partial<IpAllocated>) =>
    pool.apply({ type: 'ip_allocated', ...placeOf(index, n), vm_id: `vm-${index}-${n}`, ...more });
  const release = (index: number, n: number) => pool.apply({ type: 'ip_released', ...placeOf(index, n), vm_id: '' });
  for (const [index, more] of NETWORKS.entries()) {
    const settings = { cidr: `172.${16 + index}.0.0/16`, excluded: [], strategy: 'round-robin', ...more } as const;
    pool.apply({ type: 'network_added', network: `n${index}`, ...settings, ...ORIGIN });
    for (let n = 0; n < 1400; n += 2) add(index, n, { hostname: `host-${index}-${n}`, mac: macOf(n) });
  }
  const found = async (rule: string) =>
    (await checks.run(SCOPE, {})).findings.flatMap((each) => (each.rule === rule ? each.id : [])).sort();
  return { pool, add, release, found };
}

/** The obvious way: the keys that several VMs have. */
function shared(networks: Iterable<Network>, keyOf: (network: Network, allocation: Allocation) => string | undefined) {
  const vms = new Map<string, Set<string>>();
  for (const network of networks) {
    for (const allocation of network.allocations()) {
      const key = allocation.vm_id === '' ? undefined : keyOf(network, allocation);
      if (key !== undefined) vms.set(key, (vms.get(key) ?? new Set<string>()).add(allocation.vm_id));
    }
  }
  return [...vms].flatMap(([key, { size }]) => (size > 1 ? key : [])).sort();
}

const change = fc.record({
  index: fc.nat(NETWORKS.length - 1),
  n: fc.nat(699).map((n) => 2 * n + 1),
  isReleased: fc.nat(4).map((n) => n === 0),
  allocation: fc.record(
    {
      vm_id: fc.constantFrom('a', 'b', ''),
      hostname: fc.constantFrom('db', 'DB', 'db.example.ORG', 'host-0-0', 'HOST-1-1398', 'bär', 'BÄR', 'host-2-2'),
      mac: fc.constantFrom(macOf(0), macOf(1), macOf(3)),
      description: fc.constant('日本'),
    },
    { requiredKeys: [] },
  ),
});

describe('checks.run', () => {
  it('the health check finds the same duplicate names and MACs as a comparison of all allocations', async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(change, { minLength: 20, selector: ({ n }) => n }), async (changes) => {
        const { pool, add, release, found } = await startSite();
        for (const { index, n, allocation } of changes) add(index, n, { ...allocation, nic: `eth${n}` });
        for (const { index, n, isReleased } of changes) if (isReleased) release(index, n);
        const names = shared(pool.networks, (network, allocation) => {
          const name = dnsNameOf(network, allocation);
          return name && `duplicate_name:${network.vrf}:${name}`;
        });
        const macs = shared(pool.networks, ({ id }, { attributes: { mac } }) => mac && `duplicate_mac:${id}:${mac}`);
        assert.deepEqual([await found('duplicate_name'), await found('duplicate_mac')], [names, macs]);
      }),
      { numRuns: sized(4, 20) },
    );
  });

  it('the health check finds two VMs with the same host name, even if the first VM has many addresses', async () => {
    const { add, found } = await startSite();
    for (let n = 1; n < 30; n += 2) add(1, n, { vm_id: 'a', nic: `eth${n}`, hostname: 'db' });
    add(1, 31, { vm_id: 'b', hostname: 'db' });
    assert.deepEqual(await found('duplicate_name'), ['duplicate_name:default:db']);
  });

  it('the health check reads hardly any allocations other than those that it reports', async (t) => {
    const { add, found } = await startSite();
    add(0, 1, { hostname: 'host-0-1398' });
    const read = t.mock.method(AllocationRecords.prototype, 'read');
    assert.equal((await found('duplicate_name')).length, 1);
    assert.ok(read.mock.callCount() < 50, `${read.mock.callCount()} of 2,100 allocations were read`);
  });
});
