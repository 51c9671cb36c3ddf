import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AllocationIds } from '../../../src/core/pool/allocation/allocation-id.ts';
import { settled } from '../../support/manual-store.ts';
import { ipOf, rejects, SCOPE, startService } from '../../support/service.ts';

/** 10.0.0.2 belongs to no VM. */
async function start() {
  const service = await startService();
  const located = await service.durable(service.ask(''));
  const id = new AllocationIds().of(located);
  const adopt = (vm_id: string) =>
    service.allocations.adopt(SCOPE, id, { vm_id, nic: undefined, attributes: {}, force: false });
  const claim = (vm_id: string) => service.ask(vm_id, { ip: ipOf(located), claim: true });
  return { ...service, adopt, claim };
}

describe('an allocation that a VM adopts, before that is durable', () => {
  for (const [first, second] of [
    ['claim', 'claim'],
    ['claim', 'adopt'],
    ['adopt', 'claim'],
    ['adopt', 'adopt'],
  ] as const) {
    it(`when two VMs concurrently ask to become the owner of an allocated address, only the first succeeds (${first}, then ${second})`, async () => {
      const service = await start();
      const one = service[first]('vm-1');
      await settled();
      const refused = rejects(service[second]('vm-2'), 'address_taken');
      await settled();
      assert.equal(service.store.commits.length, 1, 'the second waits for the first');
      assert.equal((await service.durable(one)).allocation.vm_id, 'vm-1');
      await refused;
      assert.deepEqual(service.visible(), ['vm-1']);
    });
  }

  it('if a VM requests an address while an existing allocation is being transferred to it, it gets that address, not a second one', async () => {
    const { adopt, allocate, durable } = await start();
    const one = adopt('vm-1');
    await settled();
    const two = allocate('vm-1');
    assert.equal(ipOf(await durable(one)), '10.0.0.2');
    assert.equal(ipOf(await durable(two)), '10.0.0.2');
  });
});
