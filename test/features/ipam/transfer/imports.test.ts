import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import type { ImportedAllocation, ImportedNetwork } from '../../../../src/features/ipam/transfer/imports.ts';
import { settled } from '../../../support/manual-store.ts';
import { ipOf, isPending, rejects, SCOPE, startService } from '../../../support/service.ts';
import { EVERY_TURN, until } from '../../../support/until.ts';

async function start() {
  const service = await startService('10.0.0.0/29');
  const take = async (
    networks: readonly ImportedNetwork[],
    allocations: readonly ImportedAllocation[],
    dryRun = false,
  ) => {
    const rows = [
      ...networks.map((row, index) => ({ list: 'networks' as const, index, row })),
      ...allocations.map((row, index) => ({ list: 'allocations' as const, index, row })),
    ];
    const summary = await service.imports.import(SCOPE, rows, dryRun);
    return { networks: summary.networks, allocations: summary.allocations, refused: summary.refused };
  };
  return { ...service, take };
}

const net = (text: string): ImportedNetwork => ({ cidr: parseCidr(text) ?? assert.fail(text) });
const row = (vm_id: string, ip?: string): ImportedAllocation => ({
  network: ip === undefined ? 'default' : undefined,
  owner: { vm_id, nic: '' },
  attributes: {},
  ip,
});

describe('imports.import', () => {
  it('an import writes networks and their allocations in one commit, networks first', async () => {
    const { take, commit, durable } = await start();
    const taken = take([net('10.9.0.0/24')], [row('a', '10.9.0.7'), row('b')]);
    await settled();
    assert.deepEqual(
      commit().events.map(({ type }) => type),
      ['network_added', 'ip_allocated', 'ip_allocated'],
    );
    assert.deepEqual(await durable(taken), { networks: 1, allocations: 2, refused: [] });
  });

  it('an import that cannot be stored adds no network or allocation, and leaves its addresses free', async () => {
    const { take, commit, network, pool } = await start();
    const taken = take([net('10.9.0.0/24')], [row('a', '10.0.0.4'), row('b')]);
    await settled();
    assert.equal(network.free.count, 3n);
    commit().fail();
    await rejects(taken, 'storage_full');
    assert.deepEqual([network.free.count, network.count, [...pool.networks].length], [5n, 0, 1]);
  });

  it('an import leaves all its addresses free if it is a dry run or if one of its rows is refused', async () => {
    const { take, network, store } = await start();
    assert.equal((await take([], [row('a', '10.0.0.4'), row('b')], true)).allocations, 2);
    assert.equal(network.free.count, 5n);
    const { refused, allocations } = await take([], [row('a', '10.0.0.4'), row('b', '10.0.0.1')]);
    assert.deepEqual([refused.length, allocations], [1, 0]);
    assert.deepEqual([network.free.count, store.commits.length], [5n, 0]);
  });

  it('an import waits for an allocation that is being stored, and then rejects a row with the same address', async () => {
    const { take, allocate, commit, durable } = await start();
    const requested = allocate('a');
    await settled();
    const taken = take([], [row('b', '10.0.0.2')]);
    assert.equal(await isPending(taken), true);
    commit().succeed();
    await requested;
    const { refused } = await durable(taken);
    assert.deepEqual(
      refused.map(({ error }) => error.code),
      ['address_taken'],
    );
  });

  it('an import makes concurrent requests wait, so that no address is allocated twice', async () => {
    const { take, ask, commit, durable } = await start();
    const taken = take([], [row('a', '10.0.0.2')]);
    await settled();
    const requested = ask('b', { ip: '10.0.0.2' });
    assert.equal(await isPending(requested), true);
    commit().succeed();
    await taken;
    await rejects(durable(requested), 'address_taken');
  });

  it('allocation requests wait for a large import into their network, and are then answered from the imported data', async () => {
    const service = await startService('10.0.0.0/16', { strategy: 'lowest' });
    const { imports, ask, store, commit, network } = service;
    const rows = Array.from({ length: 1000 }, (_, index) => {
      return { list: 'allocations' as const, index, row: row(`vm-${index}`, network.ipAt(BigInt(index + 2))) };
    });
    const imported = imports.import(SCOPE, rows, false);
    await until('the first rows are decided', () => network.freeSpace.isEarmarked({ first: 2n, last: 2n }), EVERY_TURN);
    const known = ask('vm-0');
    const taken = ask('late', { ip: '10.0.0.2' });
    const other = ask('other', { ip: '10.0.200.1' });
    await store.untilCommit();
    assert.deepEqual([store.commits.length, commit().events.length], [1, 1000]);
    assert.deepEqual([await isPending(known), await isPending(taken)], [true, true]);
    taken.catch(() => undefined); // It fails before the test awaits it.
    commit().succeed();
    assert.equal((await imported).allocations, 1000);
    assert.equal((await service.durable(other)).created, true);
    assert.deepEqual([ipOf(await known), (await known).created], ['10.0.0.2', false]);
    await rejects(taken, 'address_taken');
  });

  it('an import can give the address of an expired lease to another VM, because it releases expired leases first', async () => {
    const { take, ask, durable, pass } = await start();
    await durable(ask('a', { ip: '10.0.0.4', ttl: 10 }));
    pass(11_000);
    const taken = await durable(take([], [row('b', '10.0.0.4')]));
    assert.deepEqual(taken, { networks: 0, allocations: 1, refused: [] });
  });
});
