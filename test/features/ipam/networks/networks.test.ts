import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { parseRange } from '../../../../src/base/net/range.ts';
import { settled } from '../../../support/manual-store.ts';
import { ELSEWHERE, ipOf, isPending, rejects, SCOPE, startService, requestOf } from '../../../support/service.ts';

const cidr = (text: string) => parseCidr(text) ?? assert.fail(text);
const range = (text: string) => parseRange(text) ?? assert.fail(text);

describe('a forced deletion in several commits', () => {
  async function start() {
    const service = await startService('10.0.0.0/28', { atOnce: 2, unique_mac: true });
    for (const vm of ['a', 'b', 'c']) await service.hold(vm);
    const drain = () => service.durable(service.networks.update(SCOPE, 'default', { drain: true }));
    return { ...service, drain, remove: () => service.networks.remove(SCOPE, 'default', true) };
  }

  it('two concurrent forced deletions of one network both succeed', async () => {
    const { drain, remove, durable, pool } = await start();
    await drain();
    await durable(Promise.all([remove(), remove()]));
    assert.equal(pool.find('default'), undefined);
  });

  it('a forced network deletion with a precondition is not aborted by the changes that the deletion itself makes', async () => {
    const { drain, networks, durable, pool } = await start();
    await drain();
    const isUntouched = ({ count }) => (count === 3 ? undefined : new PoolError('precondition_failed', 'changed'));
    await durable(networks.remove(SCOPE, 'default', true, undefined, isUntouched));
    assert.equal(pool.find('default'), undefined);
  });

  it('a forced network deletion says how far it got if another request reactivates the network midway', async () => {
    const { drain, remove, networks, durable, network } = await start();
    await drain();
    const removing = remove().catch((error) => error);
    const [{ code, message, details }] = await durable(
      Promise.all([removing, networks.update(SCOPE, 'default', { drain: false })]),
    );
    assert.deepEqual([code, details.is_incomplete, network.count], ['network_in_use', true, 1]);
    assert.match(message, /^The deletion has released 2 allocations/);
  });

  it('a forced network deletion releases nothing if an agent serves one of the addresses', async () => {
    const { drain, remove, durable, hosts, hostVms, network } = await start();
    const report = { bindings: [{ networks: ['default'] }], problems: [], confirmed: [], kept: [], missing: [] };
    await durable(hosts.report(SCOPE, { host: 'hv1' }, report));
    const nics = [{ mac: '52:54:00:00:00:01', networks: ['default'] }];
    await durable(hostVms.declare(SCOPE, { host: 'hv1' }, { vmId: 'served', nics, reason: 'start', force: false }));
    await drain();
    await rejects(durable(remove()), 'network_in_use');
    assert.equal(network.count, 4);
  });
});

describe('a network that another node has just added', () => {
  async function elsewhere() {
    const service = await startService();
    const { store, listing, networks, history: chronicle } = service;
    store.barriers = 0;
    store.atBarrier = () => {
      store.atBarrier = () => undefined;
      const { at, actor, request_id } = ELSEWHERE;
      const origin = { at, actor, request_id };
      const shape = { cidr: '10.3.0.0/29', excluded: [], strategy: 'lowest', name: 'new' } as const;
      store.deliver({ type: 'network_added', network: 'n3', ...shape, ...origin });
    };
    const list = async (network: string) => {
      let count = 0;
      for await (const slice of listing.list(SCOPE, { network })) count += slice.length;
      return count;
    };
    const ended = (network: string) => chronicle.ended(SCOPE, { network }, undefined).next();
    return { store, list, ended, stats: (network: string) => networks.stats(SCOPE, network) };
  }

  it('a network that another node has just added can be listed, with stats, at once', async () => {
    assert.equal(await (await elsewhere()).list('new'), 0);
    assert.equal((await (await elsewhere()).stats('n3')).total, 8n);
    assert.equal((await (await elsewhere()).ended('new')).done, true);
  });

  it('a cluster node reads a network from its own memory, and checks the shared store only if it does not know the network', async () => {
    const { store, list, stats, ended } = await elsewhere();
    await list('default');
    await stats('default');
    await ended('default');
    assert.equal(store.barriers, 0);
    await rejects(list('none'), 'network_not_found');
    assert.equal(store.barriers, 1);
  });
});

describe('a change of a network', () => {
  it('adding a network returns that network, even if another node removes it at once', async () => {
    const { networks, commit, store } = await startService();
    const added = networks.add(SCOPE, { cidr: cidr('10.4.0.0/24') }, 'n4');
    await settled();
    commit().succeed();
    const { at, actor, request_id } = ELSEWHERE;
    store.deliver({ type: 'network_removed', network: 'n4', cidr: '10.4.0.0/24', at, actor, request_id });
    assert.equal((await added).cidrText, '10.4.0.0/24');
  });

  it('deleting a network waits for an allocation that is being stored there, and then fails with "network_in_use"', async () => {
    const { ask, networks, commit, store } = await startService();
    const allocation = ask('a');
    await settled();
    const removed = networks.remove(SCOPE, 'default', false);
    assert.equal(await isPending(removed), true);
    assert.equal(store.commits.length, 1);
    commit().succeed();
    await allocation;
    await rejects(removed, 'network_in_use');
  });

  it('deleting a network waits for an allocation that is being stored there, and succeeds if that allocation fails', async () => {
    const { ask, networks, commit, pool } = await startService();
    const allocation = ask('a');
    await settled();
    const removed = networks.remove(SCOPE, 'default', false);
    await settled();
    commit().fail();
    await rejects(allocation, 'storage_full');
    await settled();
    assert.deepEqual(commit().events, [
      {
        type: 'network_removed',
        network: 'default',
        cidr: '10.0.0.0/29',
        at: ELSEWHERE.at,
        actor: 'anna',
        request_id: 'r-1',
      },
    ]);
    commit().succeed();
    await removed;
    assert.equal(pool.find('default'), undefined);
  });

  it('an allocation request waits for an update that drains its network, and then fails with "network_draining"', async () => {
    const { ask, networks, commit, store } = await startService();
    const drained = networks.update(SCOPE, 'default', { drain: true });
    await settled();
    const late = ask('a');
    assert.equal(await isPending(late), true);
    assert.equal(store.commits.length, 1);
    commit().succeed();
    await drained;
    await rejects(late, 'network_draining');
  });

  it('a network update that cannot be stored has no effect, and the allocation request that waited for it succeeds', async () => {
    const { ask, networks, commit, network } = await startService();
    const drained = networks.update(SCOPE, 'default', { drain: true });
    await settled();
    const late = ask('a');
    await settled();
    commit().fail();
    await rejects(drained, 'storage_full');
    await settled();
    commit().succeed();
    assert.equal(ipOf(await late), '10.0.0.2');
    assert.equal(network.settings.drain, undefined);
  });

  it('a forced network deletion releases the allocations in several transactions, and removes the network in the final transaction', async () => {
    const { hold, networks, durable, commit, pool } = await startService('10.0.0.0/28', { atOnce: 2 });
    for (const vm of ['a', 'b', 'c', 'd', 'e']) await hold(vm);
    await durable(networks.update(SCOPE, 'default', { drain: true }));
    const removed = networks.remove(SCOPE, 'default', true);
    for (const types of [
      ['ip_released', 'ip_released'],
      ['ip_released', 'ip_released'],
      ['ip_released', 'network_removed'],
    ]) {
      await settled();
      assert.deepEqual(
        commit().events.map(({ type }) => type),
        types,
      );
      commit().succeed();
    }
    await removed;
    assert.equal(pool.find('default'), undefined);
  });

  it('an allocation or release that arrives while its network is being deleted fails with "network_not_found"', async () => {
    const { ask, release, networks, commit } = await startService();
    const removed = networks.remove(SCOPE, 'default', false);
    await settled();
    const late = ask('a');
    const gone = release('a');
    await settled();
    commit().succeed();
    await removed;
    await rejects(late, 'network_not_found');
    await rejects(gone, 'network_not_found');
  });

  it('a network change neither waits for nor delays changes in other networks', async () => {
    const { add, askAll, ask, networks, commit, store } = await startService();
    await add('10.1.0.0/29', 'other');
    const allocation = ask('a', { network: 'other' });
    await settled();
    const drained = networks.update(SCOPE, 'default', { drain: true });
    await settled();
    assert.equal(store.commits.length, 2);
    const second = ask('b', { network: 'other' });
    await settled();
    assert.equal(store.commits.length, 3);
    const both = askAll(requestOf('c'), requestOf('c', { network: 'other' }));
    assert.equal(await isPending(both), true); // it concerns both
    assert.equal(store.commits.length, 3);
    while (store.commits.length > 0) commit().succeed();
    await Promise.all([allocation, drained, second]);
    await rejects(both, 'network_draining');
  });

  it('network changes wait for each other, so that two overlapping networks never coexist', async () => {
    const { networks, commit, store, pool } = await startService();
    const first = networks.add(SCOPE, { cidr: cidr('10.9.0.0/24') }, 'one');
    const second = networks.add(SCOPE, { cidr: cidr('10.9.0.128/25') }, 'two');
    await settled();
    assert.equal(store.commits.length, 1);
    commit().succeed();
    await first;
    await rejects(second, 'network_overlap');
    assert.deepEqual(
      [...pool.networks].map(({ id }) => id),
      ['default', 'one'],
    );
  });

  it('when a reservation and an allocation compete for one address at the same time, only the earlier request gets the address', async () => {
    const { ask, reservations, commit } = await startService();
    const reservation = {
      range: range('10.0.0.2'),
      reason: 'printers',
      owner: undefined,
      expires_at: undefined,
    };
    const allocation = ask('a');
    await settled();
    const refused = reservations.add(SCOPE, 'default', reservation);
    await settled();
    commit().succeed();
    assert.equal(ipOf(await allocation), '10.0.0.2');
    await rejects(refused, 'address_taken');

    const reserved = reservations.add(SCOPE, 'default', { ...reservation, range: range('10.0.0.3-10.0.0.5') });
    await settled();
    const late = ask('b');
    await settled();
    commit().succeed();
    await reserved;
    await settled();
    commit().succeed();
    assert.equal(ipOf(await late), '10.0.0.6');
  });

  it('a node reads the latest changes of other nodes before it rejects a network change as "in use" or "overlapping"', async () => {
    const { hold, networks, store, commit } = await startService();
    await hold('a');
    store.isShared = true;
    store.barriers = 0;
    await rejects(networks.remove(SCOPE, 'default', false), 'network_in_use');
    await rejects(networks.add(SCOPE, { cidr: cidr('10.0.0.0/8') }, 'one'), 'network_overlap');
    assert.equal(store.barriers, 2);
    store.atBarrier = () => store.deliver({ type: 'ip_released', ip: '10.0.0.2', vm_id: 'a', ...ELSEWHERE });
    const removed = networks.remove(SCOPE, 'default', false);
    await settled();
    commit().succeed();
    await removed;
  });
});
