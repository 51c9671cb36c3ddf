import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import request from 'supertest';
import { AllocationIds } from '../../../../src/core/pool/allocation/allocation-id.ts';
import { createTestApp } from '../../../support/app.ts';
import { settled } from '../../../support/manual-store.ts';
import { ipOf, requestOf, SCOPE, startService } from '../../../support/service.ts';

// Each of these sequences once stored a commit that replay refuses. The gate would now refuse it, so they must not even reach it.

const VIP = '10.0.0.5';
const floating = (vm_id: string) => requestOf(vm_id, { ip: VIP, attributes: { floating: true } });

async function start(t: TestContext) {
  const service = await startService('10.0.0.0/24');
  t.after(() => assert.equal(service.gate.contradictions, 0));
  const bulk = async (...requests) => {
    const outcomes = [];
    for await (const slice of service.bulk.allocate(SCOPE, requests)) outcomes.push(...slice);
    return outcomes.map((outcome) => outcome.error?.code ?? outcome.allocation.vm_id);
  };
  const takeOver = (vm_id: string) => service.allocations.allocate(SCOPE, floating(vm_id));
  return { ...service, bulk, takeOver };
}

describe('a bulk that takes over a floating address', () => {
  it('a bulk request in which two VMs take a floating address gives it to the last VM', async (t) => {
    const { bulk, durable, takeOver, visible } = await start(t);
    await durable(takeOver('lb1'));
    assert.deepEqual(await durable(bulk(floating('lb2'), floating('lb3'))), ['lb2', 'lb3']);
    assert.deepEqual(visible(), ['lb3']);
  });

  it('a VM keeps a floating address that a bulk request has moved to it, even if the previous owner is deleted concurrently', async (t) => {
    const { bulk, durable, takeOver, visible, vmChanges } = await start(t);
    await durable(takeOver('lb1'));
    const taken = bulk(floating('lb2'));
    await settled();
    const deleted = assert.rejects(vmChanges.remove(SCOPE, { vmId: 'lb1' }), { code: 'allocation_not_found' });
    await durable(Promise.all([taken, deleted]));
    assert.deepEqual(visible(), ['lb2']);
  });
});

describe('a reconcile beside takeovers of a floating address', () => {
  it('the cleanup of vanished VMs (reconcile) does not mark a floating address as leaked after it has moved to a live VM', async (t) => {
    const { durable, takeOver, hostLists, network, commit } = await start(t);
    await durable(takeOver('lb1'));
    const second = takeOver('lb2');
    const reconciled = hostLists.reconcile(SCOPE, { live: ['lb3'], graceSeconds: 0, dryRun: true, force: true });
    await settled();
    const third = second.then(() => takeOver('lb3'));
    commit().succeed();
    const [{ missing }] = await durable(Promise.all([reconciled, third]));
    const [{ vm_id, attributes }] = network.allocations();
    assert.deepEqual([vm_id, attributes.missing_since, missing], ['lb3', undefined, []]);
  });
});

describe('an expired lease that a change names twice', () => {
  it('during a renumbering, an ownerless address can be assigned to a VM that has an expired lease at the same offset in the target network', async (t) => {
    const { add, ask, durable, renumberings, allocations, pass, pool } = await start(t);
    await add('10.2.0.0/24', 'new');
    const anonymous = await durable(ask('', { ip: '10.0.0.50' }));
    await durable(renumberings.start(SCOPE, { network: 'default' }, 'new'));
    await durable(ask('v', { network: 'new', ip: '10.2.0.50', ttl: 1 }));
    pass(1000);
    const id = new AllocationIds().of(anonymous);
    const adopted = await durable(allocations.adopt(SCOPE, id, { vm_id: 'v', attributes: {}, force: false }));
    assert.deepEqual([ipOf(adopted), adopted.allocation.vm_id, pool.network('new').count], ['10.0.0.50', 'v', 0]);
  });

  it('releasing all addresses of a VM with two NICs in one network succeeds if the lease of one NIC has already expired', async (t) => {
    const { ask, durable, vms, pass, visible } = await start(t);
    await durable(ask('web', { ttl: 1 }));
    await durable(ask('web', { owner: { vm_id: 'web', nic: 'eth1' } }));
    pass(1000);
    await durable(vms.release(SCOPE, { vmId: 'web' }));
    assert.deepEqual(visible(), []);
  });
});

describe('an import with one UUID in both cases', () => {
  const UUID = '6f9619ff-8b86-d011-b42d-00c04fc964ff';

  it("an import refuses rows that repeat a VM's UUID in one network, but treats the uppercase and lowercase spellings as different VMs", async () => {
    const { handler, pool } = await createTestApp({ cidr: '10.0.0.0/24' });
    const allocations = [
      { vm_id: UUID, ip: '10.0.0.11' },
      { vm_id: UUID.toUpperCase(), ip: '10.0.0.12' },
      { vm_id: UUID, ip: '10.0.0.13', network: 'default' },
      { vm_id: UUID.toUpperCase(), ip: '10.0.0.14', network: 'default' },
    ];
    const { body } = await request(handler).post('/api/v1/import').send({ allocations });
    assert.equal(body.code, 'import_refused');
    assert.deepEqual(
      body.details.refused.map(({ index, code }) => [index, code]),
      [
        [2, 'invalid_request'],
        [3, 'invalid_request'],
      ],
    );
    assert.equal(pool.network('default').count, 0);
  });
});
