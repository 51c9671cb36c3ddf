import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { NOW } from '../../../support/app.ts';
import { settled } from '../../../support/manual-store.ts';
import { ELSEWHERE, ipOf, isPending, rejects, requestOf, SCOPE, startService } from '../../../support/service.ts';

type Service = Awaited<ReturnType<typeof startService>>;

/** Enough requests to be decided in slices. */
const MANY = 600;
const COMMIT = { isDryRun: false };
const many = <T>(item: (n: number) => T) => Array.from({ length: MANY }, (_, n) => item(n));

/** Commits everything until a change has ended, however many turns it takes. */
async function finished<T>({ store }: Service, change: Promise<T>): Promise<T> {
  while (await isPending(change)) store.commits[0]?.succeed();
  return change;
}

describe('a list of allocations that is decided in slices', () => {
  it('a VM cannot release a floating address that a large batch of allocations is moving to another VM', async () => {
    const service = await startService('10.0.0.0/20');
    const { allocations, askAll, commit, store } = service;
    const floating = (vm_id: string) =>
      requestOf(vm_id, { ip: '10.0.15.9', owner: { vm_id, nic: 'vip' }, attributes: { floating: true } });
    const first = allocations.allocate(SCOPE, floating('first'));
    const all = askAll(...many((n) => requestOf(`vm-${n}`)), floating('second'));
    await settled();
    commit().succeed();
    await first;
    await service.store.untilCommit();
    const released = allocations.release(SCOPE, { network: 'default', owner: { vm_id: 'first', nic: 'vip' } });
    const refused = assert.rejects(released, { code: 'allocation_not_found' });
    assert.equal(store.commits.length, 1);
    await finished(service, Promise.all([all, refused]));
  });

  it('during a renumbering, a VM does not get an address that a large batch in progress has chosen for another VM', async () => {
    const service = await startService('10.0.0.0/20');
    const { add, ask, askAll, durable, renumberings } = service;
    await add('10.1.0.0/20', 'new');
    await durable(ask('old'));
    await durable(renumberings.start(SCOPE, { network: 'default' }, 'new'));
    const all = askAll(requestOf('a', { network: 'new' }), ...many(() => requestOf('a')));
    await service.store.untilCommit();
    const [[a], b] = await finished(service, Promise.all([all, ask('b', { network: 'new' })]));
    assert.notEqual(ipOf(a!), ipOf(b));
  });

  it('a large batch of allocations does not return a lease that expired while the batch was waiting', async () => {
    const service = await startService('10.0.0.0/20');
    const { ask, askAll, durable, networks, pass } = service;
    await durable(ask('vm-0', { ttl: 10 }));
    const added = networks.add(SCOPE, { cidr: parseCidr('10.1.0.0/24')! });
    const all = askAll(...many((n) => requestOf(`vm-${n}`)));
    await settled();
    pass(11_000);
    const [[first]] = await finished(service, Promise.all([all, added]));
    assert.deepEqual([first?.created, first?.allocation.attributes.expires_at], [true, undefined]);
  });
});

describe('a read of networks that are replaced meanwhile', () => {
  /** The networks `low` and `high` are the halves of 10.1.0.0/20. */
  async function start() {
    const service = await startService();
    const ips: string[] = [];
    for (const [network, third] of [
      ['low', 0],
      ['high', 8],
    ] as const) {
      await service.add(`10.1.${third}.0/21`, network);
      for (const ip of many((n) => `10.1.${third + Math.floor(n / 100)}.${2 + (n % 100)}`)) {
        service.store.deliver({ type: 'ip_allocated', ...ELSEWHERE, network, ip, vm_id: `vm-${ips.push(ip)}` });
      }
    }
    return { service, ips };
  }

  const split = (network: string) => (service: Service) =>
    service.reshaping.split(SCOPE, network, { prefixLength: 22 }, COMMIT);
  const merge = (service: Service) => service.reshaping.merge(SCOPE, 'low', { prefixLength: 20 }, COMMIT);
  const move = (service: Service) => service.reshaping.move(SCOPE, 'low', 'blue', COMMIT);

  for (const [name, change, filter, count] of [
    ['the network currently being listed is split', split('low'), {}, 2 * MANY],
    ['a network later in the list is split', split('high'), {}, 2 * MANY],
    ['two networks are merged', merge, {}, 2 * MANY],
    ['the requested network is split', split('low'), { network: 'low' }, 400],
    ['the requested network moves to another VRF', move, { network: 'low' }, MANY],
  ] as const) {
    it(`the allocation list shows each allocation once if ${name} while the list is being read`, async () => {
      const { service, ips } = await start();
      const listed: string[] = [];
      for await (const slice of service.listing.list(SCOPE, filter)) {
        if (listed.length === 0) await finished(service, change(service));
        listed.push(...slice.map(ipOf));
      }
      assert.equal(listed.length, count);
      assert.deepEqual(listed, ips.slice(0, count));
    });
  }

  it('the allocation list repeats nothing if a network grows into the CIDR of a deleted network while the list is being read', async () => {
    const { service, ips } = await start();
    const listed: string[] = [];
    for await (const slice of service.listing.list(SCOPE, {})) {
      if (listed.length === 0) {
        await finished(service, service.networks.update(SCOPE, 'low', { drain: true }));
        await finished(service, service.networks.remove(SCOPE, 'low', true));
        await finished(service, service.reshaping.resize(SCOPE, 'high', { cidr: parseCidr('10.1.0.0/20')! }, COMMIT));
      }
      listed.push(...slice.map(ipOf));
    }
    assert.deepEqual(listed.slice(listed.indexOf(ips[MANY]!)), ips.slice(MANY));
  });

  it('listing a network\'s addresses fails with "conflict" if the network is split while the list is being read', async () => {
    const { service } = await start();
    const slices = service.addressList.list(SCOPE, 'low', {});
    await slices.next();
    await finished(service, split('low')(service));
    await rejects(slices.next(), 'conflict');
  });

  it('online verification of the data reports no false conflict if, while it runs, a network moves to another VRF and an address is released', async (t) => {
    const { service, ips } = await start();
    const { store, verification } = service;
    const late = 540; // the last allocation that is compared with the history
    const released = { type: 'ip_released', ...ELSEWHERE, at: NOW + 1, network: 'low', vrf: 'blue' };
    t.mock.method(store.history, 'search', async function* ({ ip }) {
      if (ip !== ips[late]) return;
      void move(service);
      await service.store.untilCommit();
      service.commit().succeed();
      const event = { ...released, ip, vm_id: `vm-${late + 1}` };
      store.deliver(event);
      yield { event };
    });
    assert.deepEqual((await verification.run(SCOPE)).conflicts, []);
    assert.equal(service.pool.network('low').count, MANY - 1);
  });
});
