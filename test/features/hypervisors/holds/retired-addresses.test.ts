// `lan` is 10.9.0.0/29 with the gateway 10.9.0.1, and allocates the lowest free address.
import assert from 'node:assert/strict';
import { json } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { startLan } from '../agent/service.ts';
import { reducersOf } from '../../../support/reducers.ts';

async function setUp(...options: Parameters<typeof startLan>) {
  const { app, admin } = await startLan(...options);
  const allocate = async (vm_id: string, more: { ip?: string; network?: string } = {}) => {
    app.pass(1000);
    return (await admin.allocations.create({ network: 'lan', vm_id, ...more })).ip;
  };
  /** Allocates all available addresses, and returns their last numbers. */
  const fill = async (network = 'lan') => {
    const numbers: number[] = [];
    const { id } = await admin.networks.get(network);
    while (app.pool.network(id).available > 0n) {
      numbers.push(Number((await allocate(`vm${app.clock.now}`, { network })).split('.')[3]));
    }
    return numbers;
  };
  const moveGateway = () => admin.networks.update('lan', { gateway: '10.9.0.6' });
  return { app, admin, networks: admin.networks, allocate, fill, moveGateway };
}

describe('a former gateway', () => {
  it('a former gateway address is not allocated automatically until every VM from before the gateway change is gone', async (t) => {
    const { admin, networks, allocate, fill, moveGateway } = await setUp(t);
    for (const vm of ['a', 'b']) await allocate(vm);
    await moveGateway();
    await networks.update('lan', { description: 'another change' });
    await admin.vms.delete('a');
    assert.deepEqual(await fill(), [2, 4, 5]);
    await assert.rejects(allocate('c'), { code: 'pool_exhausted', message: /10\.9\.0\.1 / });
    await admin.vms.delete('b');
    assert.deepEqual(await fill(), [1, 3]);
  });

  it('a former gateway address can be requested, reserved, and made the gateway again', async (t) => {
    const { admin, networks, allocate, fill, moveGateway } = await setUp(t);
    await allocate('a');
    await moveGateway();
    assert.equal(await allocate('router', { ip: '10.9.0.1' }), '10.9.0.1');
    await admin.vms.delete('router');
    await networks.update('lan', { gateway: '10.9.0.1' });
    assert.deepEqual(await fill(), [3, 4, 5]);
    await networks.reserve('lan', { range: '10.9.0.6', reason: 'spare', vm_id: 'spare' });
    assert.equal(await allocate('spare'), '10.9.0.6');
  });

  it('a former gateway address is free at once in a network without VMs', async (t) => {
    const { fill, moveGateway } = await setUp(t);
    await moveGateway();
    assert.deepEqual(await fill(), [1, 2, 3, 4, 5]);
  });

  it('a VM that is created right after the gateway of an empty network has changed does not block the former gateway', async (t) => {
    const { app, admin, networks, fill, moveGateway } = await setUp(t);
    await moveGateway();
    await admin.allocations.create({ network: 'lan', vm_id: 'a', ip: '10.9.0.5' });
    assert.deepEqual(app.pool.network((await networks.get('lan')).id).settings.retired ?? [], []);
    assert.deepEqual(await fill(), [1, 2, 3, 4]);
  });

  it('a former gateway address is still withheld from new VMs after a snapshot, an import, a split, and a merge', async (t) => {
    const source = await setUp(t);
    const target = await setUp(t);
    await source.allocate('a');
    await source.moveGateway();
    const pool = new AddressSpace();
    const copy = reducersOf(pool);
    for (const event of source.app.reducers.snapshot().events) copy.apply(event);
    assert.equal(pool.network('default').freeSpace.lowest, 3n);
    await target.admin.import(await json(source.admin.export()));
    await target.networks.split('lan', { prefix_length: 30, gateway: 'none' });
    assert.deepEqual(await target.fill(), []);
    await target.networks.merge('lan', { prefix_length: 29 });
    // The merge retires the ends 10.9.0.3 and 10.9.0.4 too.
    assert.deepEqual(await target.fill(), [5]);
  });

  it('a former gateway address is withheld after a merge, even if a split had put it into a part without VMs', async (t) => {
    const { networks, allocate, fill, moveGateway } = await setUp(t);
    await allocate('a', { ip: '10.9.0.5' });
    await moveGateway();
    await networks.split('lan', { prefix_length: 30, gateway: 'none' });
    await networks.merge('lan', { prefix_length: 29 });
    assert.deepEqual(await fill(), [2]);
  });

  it('a gateway address that is replaced when its network is split is withheld from new VMs', async (t) => {
    const { networks, allocate, fill } = await setUp(t);
    await networks.add({ name: 'wide', cidr: '10.8.0.0/28', gateway: '10.8.0.9', strategy: 'lowest' });
    await allocate('a', { network: 'wide', ip: '10.8.0.10' });
    await networks.split('wide', { prefix_length: 29, gateways: ['10.8.0.6', '10.8.0.14'] });
    assert.deepEqual(await fill('10.8.0.8/29'), [11, 12, 13]);
  });

  it("after a network's gateway is removed, VMs still get addresses from a pool that spans the rest of the network", async (t) => {
    const { networks, allocate } = await setUp(t);
    await networks.update('lan', { pools: [{ name: 'all', range: '10.9.0.2-10.9.0.6' }] });
    await allocate('a');
    await networks.update('lan', { gateway: null });
    assert.equal(await allocate('b'), '10.9.0.3');
  });
});

describe('other addresses that older VMs know', () => {
  it('the former network and broadcast IPs of an enlarged network without an agent are allocated only on explicit request', async (t) => {
    const { networks, allocate, fill } = await setUp(t);
    await networks.add({ name: 'small', cidr: '10.8.0.4/30', gateway: 'first', strategy: 'lowest' });
    await allocate('a', { network: 'small' });
    await networks.resize('small', { cidr: '10.8.0.0/28' });
    assert.deepEqual(await fill('small'), [1, 2, 3, 8, 9, 10, 11, 12, 13, 14]);
    assert.equal(await allocate('b', { network: 'small', ip: '10.8.0.7' }), '10.8.0.7');
  });

  it('the IPs of former DNS servers and next hops are withheld from new VMs while older VMs may still use them', async (t) => {
    const { networks, allocate, fill } = await setUp(t);
    await networks.update('lan', { dns_servers: ['10.9.0.3'], routes: [{ to: '10.7.0.0/16', via: '10.9.0.4' }] });
    await allocate('a');
    await networks.update('lan', { dns_servers: [], routes: [] });
    assert.deepEqual(await fill(), [5, 6]);
  });
});
