import assert from 'node:assert/strict';
import { it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { AllocationIds } from '../../../../src/core/pool/allocation/allocation-id.ts';
import { isSameVm } from '../../../../src/core/pool/owner/normalize.ts';
import { Network } from '../../../../src/core/pool/network/network.ts';
import { SEED } from '../../../faults/random.ts';
import { createTestApp } from '../../../support/app.ts';
import { ipOf, SCOPE } from '../../../support/service.ts';
import { seededRandom } from '../../../support/site.ts';
import { sized } from '../../../support/size.ts';

const UUID = '0b5f7a2c-9d3e-4f6a-8b1c-2d4e6f8a0b1c';
const VMS = ['a', 'b', UUID, UUID.toUpperCase()];
/** At this step, so many networks are added that the index is built from the existing allocations. */
const INDEXED_FROM = 60;

it("an indexed lookup of a VM's allocations matches a full scan after any sequence of changes", async () => {
  const { pool, networks, allocations, vmChanges, pass } = await createTestApp({ cidr: '10.1.0.0/28' });
  await networks.add(SCOPE, { cidr: parseCidr('fd00:1::/64')! }, 'six');
  const random = seededRandom(SEED);
  const pick = <T>(values: readonly T[]) => values[Math.floor(random() * values.length)]!;
  const scan = () =>
    [...pool.networks].flatMap((network) => [...network.allocations()].map((allocation) => ({ network, allocation })));
  const anyId = () => (scan().length === 0 ? 'none' : new AllocationIds().of(pick(scan())));
  const network = () => pick(['default', 'six']);
  const owner = () => ({ vm_id: pick(VMS), nic: pick(['', 'eth0', 'eth1']) });
  const nic = (name: string) => ({ name, networks: [network()], mac: pick(['auto', '52:54:00:00:00:01', undefined]) });
  const changes = [
    () => allocations.allocate(SCOPE, { network: network(), owner: owner(), attributes: {} }),
    () => allocations.allocate(SCOPE, { network: network(), owner: owner(), attributes: {}, ttl: 5 }),
    () => allocations.adopt(SCOPE, anyId(), { ...owner(), attributes: {}, force: true }),
    () => allocations.releaseById(SCOPE, anyId()),
    () => vmChanges.declare(SCOPE, { vmId: pick(VMS), nics: pick([['eth0'], ['eth1', 'eth0'], []]).map(nic) }),
    () => vmChanges.remove(SCOPE, { vmId: pick(VMS) }),
  ];
  for (let step = 0; step < sized(300, 3000); step++) {
    pass(1000);
    for (let n = 0; step === INDEXED_FROM && n < 10; n++) {
      await networks.add(SCOPE, { cidr: parseCidr(`10.2.${n}.0/24`)! }, `net-${n}`);
    }
    await pick<() => Promise<unknown>>(changes)().catch((error: unknown) => {
      if (!(error instanceof PoolError) || error.code === 'internal') throw error;
    });
    for (const vm of VMS) {
      const expected = scan().filter(({ allocation }) => isSameVm(allocation.vm_id, vm));
      assert.deepEqual(pool.ofVm(vm).map(ipOf).sort(), expected.map(ipOf).sort(), `seed ${SEED}, step ${step}`);
    }
  }
});

it('releasing all addresses of a VM searches only the networks in which the VM has an address', async (t) => {
  const { networks, allocations, vms } = await createTestApp({ cidr: '10.1.0.0/28' });
  for (let n = 0; n < 50; n++) await networks.add(SCOPE, { cidr: parseCidr(`10.2.${50 - n}.0/24`)! }, `net-${n}`);
  for (const network of ['net-40', 'net-3', 'net-20']) {
    await allocations.allocate(SCOPE, { network, owner: { vm_id: 'a', nic: '' }, attributes: {} });
  }
  const ofVm = t.mock.method(Network.prototype, 'ofVm');
  const released = await vms.release(SCOPE, { vmId: 'a' });
  const own = ['net-3', 'net-20', 'net-40'];
  assert.deepEqual(
    released.map(({ network }) => network.id),
    own,
  );
  assert.deepEqual([...new Set(ofVm.mock.calls.map((call) => (call.this as Network).id))], own);
});
