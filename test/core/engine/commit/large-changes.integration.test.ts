import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { Network } from '../../../../src/core/pool/network/network.ts';
import { AllocationRecords } from '../../../../src/core/pool/table/allocation-records.ts';
import { NOW } from '../../../support/app.ts';
import { settled } from '../../../support/manual-store.ts';
import { ELSEWHERE, isPending, rejects, requestOf, SCOPE, startService } from '../../../support/service.ts';
import { EVERY_TURN, until } from '../../../support/until.ts';

const COUNT = 2000;
const COMMIT = { isDryRun: false };

/** A service with the networks `large` and `next`, which are the halves of 10.1.0.0/19. */
async function start() {
  const service = await startService('10.0.0.0/24');
  for (const [network, third] of [
    ['large', 0],
    ['next', 16],
  ] as const) {
    await service.add(`10.1.${third}.0/20`, network);
    for (let n = 0; n < COUNT; n++) {
      const ip = `10.1.${third + Math.floor(n / 250)}.${1 + (n % 250)}`;
      service.store.deliver({ type: 'ip_allocated', ...ELSEWHERE, network, ip, vm_id: `${network}-${n}` });
    }
  }
  return service;
}

type Service = Awaited<ReturnType<typeof start>>;

/** Commits everything until a change has ended. @returns the most records that were read in one turn of the event loop */
async function mostReads(t: TestContext, { store }: Service, change: () => Promise<unknown>): Promise<number> {
  const read = Object.getOwnPropertyDescriptor(AllocationRecords.prototype, 'read')!;
  let reads = 0;
  let most = 0;
  AllocationRecords.prototype.read = function (record) {
    most = Math.max(most, ++reads);
    return read.value.call(this, record);
  };
  t.after(() => Object.defineProperty(AllocationRecords.prototype, 'read', read));
  const ended = change();
  for (; await isPending(ended); reads = 0) store.commits[0]?.succeed();
  await ended;
  return most;
}

describe('a change of a network with many allocations', () => {
  const changes = {
    split: ({ reshaping }: Service) => reshaping.split(SCOPE, 'large', { prefixLength: 21 }, COMMIT),
    merge: ({ reshaping }: Service) => reshaping.merge(SCOPE, 'large', { prefixLength: 19 }, COMMIT),
    move: ({ reshaping }: Service) => reshaping.move(SCOPE, 'large', 'blue', COMMIT),
    resize: ({ reshaping }: Service) => reshaping.resize(SCOPE, 'large', { cidr: parseCidr('10.1.0.0/21')! }, COMMIT),
  };
  for (const [name, change] of Object.entries(changes)) {
    it(`restructuring a large network yields to the event loop while it reads the allocations: ${name}`, async (t) => {
      const service = await start();
      assert.ok((await mostReads(t, service, () => change(service))) < COUNT);
      assert.equal(service.pool.network('large').count, name === 'merge' ? 2 * COUNT : COUNT);
    });
  }

  it('moving a large network to another VRF does not block allocations in other networks, and is invisible until it is stored', async () => {
    const service = await start();
    const { pool, commit, allocate, ask, durable } = service;
    const moved = changes.move(service);
    await settled();
    const inside = ask('inside', { network: 'large' });
    const outside = allocate('outside');
    assert.deepEqual(
      commit().events.map(({ type, network }) => [type, network]),
      [['ip_allocated', 'default']],
    );
    commit().succeed();
    await outside;
    await service.store.untilCommit();
    assert.equal(commit().events[0]?.type, 'networks_reshaped');
    const where = () => [pool.ofVm('large-7').map(({ network }) => network.vrf), pool.amountIn('blue').addresses];
    assert.deepEqual(where(), [['default'], 0n]);
    commit().succeed();
    assert.deepEqual(where(), [['blue'], BigInt(COUNT)]);
    await moved;
    assert.equal((await durable(inside)).network.vrf, 'blue');
  });

  it('splitting a large network preserves an allocation that another node makes while the split is being prepared', async () => {
    const service = await start();
    const split = changes.split(service);
    await settled();
    await settled();
    service.store.deliver({ type: 'ip_allocated', ...ELSEWHERE, network: 'large', ip: '10.1.0.251', vm_id: 'late' });
    await service.store.untilCommit();
    await service.durable(split);
    assert.deepEqual([service.pool.network('large').count, service.pool.ofVm('late').length], [COUNT + 1, 1]);
  });

  it('a failed move of a large network to another VRF leaves no stale entries in the index of allocation IDs', async () => {
    const service = await start();
    const moved = rejects(changes.move(service), 'storage_full');
    await service.store.untilCommit();
    service.commit().fail();
    await moved;
    await until(() => !service.pool.hasStoredIds, EVERY_TURN);
    assert.deepEqual([service.pool.hasStoredIds, service.pool.network('large').count], [false, COUNT]);
  });

  it('merging two large networks is refused if one VM has an address in both', async () => {
    const service = await start();
    service.store.deliver({ type: 'ip_allocated', ...ELSEWHERE, network: 'next', ip: '10.1.31.9', vm_id: 'large-7' });
    await rejects(changes.merge(service), 'network_in_use');
  });
});

describe('a change with many parts', () => {
  const MANY = 600;
  const many = <T>(item: (n: number) => T) => Array.from({ length: MANY }, (_, n) => item(n));
  const vmsOf = ({ commit }: Service) => commit().events.map((event) => ('vm_id' in event ? event.vm_id : ''));

  it("a VM's request waits for a large batch of allocations in its network, and then gets an address outside the batch", async () => {
    const service = await startService('10.0.0.0/20');
    const { allocate, askAll, durable, network } = service;
    const all = askAll(...many((n) => requestOf(`vm-${n}`)));
    await settled();
    const other = allocate('other');
    const own = allocate(`vm-${MANY - 1}`);
    await service.store.untilCommit();
    assert.deepEqual([vmsOf(service).length, network.count], [MANY, 0]);
    const [results, repeated] = await durable(Promise.all([all, own, other]));
    assert.deepEqual([repeated.created, repeated.allocation], [false, results.at(-1)?.allocation]);
    assert.equal(network.count, MANY + 1);
  });

  it('a large batch of allocations counts against a quota while it is still being stored', async () => {
    const service = await startService('10.0.0.0/20', { max_addresses: MANY });
    const all = service.askAll(...many((n) => requestOf(`vm-${n}`)));
    await settled();
    const refused = rejects(service.allocate('other'), 'quota_exceeded');
    await service.store.untilCommit();
    assert.equal(vmsOf(service).length, MANY);
    await service.durable(Promise.all([all, refused]));
  });

  const restore = ({ imports }: Service, id: string) => {
    const times = { created_at: 1, updated_at: 1 };
    const network = { id: 'new', vrf: 'default', cidr: '10.1.0.0/20', excluded: [], strategy: 'lowest', ...times };
    const rows = many((n) => ({
      network: 'new',
      ip: `10.1.${n >> 7}.${1 + (n % 128)}`,
      vm_id: `vm-${n}`,
      nic: '',
      allocated_at: 1,
      ...(n === 0 && { id }),
    }));
    const allocations = rows.map((row, index) => ({ list: 'allocations', index, row }));
    return imports.restore(SCOPE, [{ list: 'networks', index: 0, row: network }, ...allocations], false);
  };

  it('a new allocation does not get the same ID as an allocation that is being imported at the same time', async () => {
    const service = await startService();
    const restored = restore(service, `0a000002-${NOW.toString(36)}`);
    await service.store.untilCommit();
    const other = service.allocate('other');
    assert.equal(service.store.commits.length, 1);
    const [, { allocation }] = await service.durable(Promise.all([restored, other]));
    assert.deepEqual([service.pool.network('new').count, allocation.allocated_at], [MANY, NOW + 1]);
  });

  it('creating many networks in a container pauses for other requests, shows no partial result, and uses no CIDR twice', async () => {
    const { carving, pool, store, durable } = await startService();
    store.deliver({ type: 'container_added', ...ELSEWHERE, network: 'top', cidr: '11.0.0.0/8', excluded: [] });
    let keys = 0;
    const carve = (count: number) =>
      carving.carve(SCOPE, 'top', {
        kind: 'network',
        prefixLength: 24,
        strategy: 'first',
        settings: {},
        count,
        key: `k${keys++}`,
      });
    // Those after the first share a batch, which pauses while blocks of its earlier requests are pending.
    const first = carve(1);
    await store.untilCommit();
    const carved = Promise.all([first, carve(2), carve(90), carve(MANY), carve(1)]);
    await settled();
    store.commits[0]?.succeed();
    let turns = 0;
    for (; store.commits.length === 0; turns++) {
      const [lowest] = pool.tree.free(pool.tree.container('top')).from(0n);
      assert.equal(lowest?.base, parseCidr('11.0.1.0/24')?.base);
      await settled();
    }
    assert.ok(turns > 30, `${turns} turns`);
    const cidrs = (await durable(carved)).flatMap(({ blocks }) => blocks.map(({ cidrText }) => cidrText));
    assert.equal(new Set(cidrs).size, MANY + 94);
  });

  it("computing a large network plan pauses for other requests, which see the container's free space unchanged", async () => {
    const { plans, pool, store, allocate, commit } = await startService();
    store.deliver({ type: 'container_added', ...ELSEWHERE, network: 'top', cidr: '11.0.0.0/8', excluded: [] });
    const wanted = many((n) => ({ ref: `p${n}`, kind: 'network', prefixLength: 24, settings: {} }));
    const planned = plans.preview(SCOPE, { container: 'top', strategy: 'priority', wanted });
    let turns = 0;
    for (; await isPending(planned); turns++) {
      assert.equal(pool.tree.free(pool.tree.container('top')).largest(1)[0]?.prefixLength, 8);
      if (turns > 0) continue;
      void allocate('other');
      commit().succeed();
    }
    assert.ok(turns > 5);
    assert.equal((await planned).blocks.length, MANY);
  });
});

describe('an allocation among many networks', () => {
  async function startMany() {
    const service = await startService('10.0.0.0/24');
    for (let n = 0; n < 20; n++) await service.add(`10.1.${n}.0/24`, `n${n}`, { vrf: n < 10 ? 'default' : 'blue' });
    return service;
  }

  it('generating a MAC avoids a MAC that is in use in another network, without searching every network', async (t) => {
    const { ask, durable, pool } = await startMany();
    const auto = async (vm_id: string) =>
      (await durable(ask(vm_id, { ip: '10.0.0.9', attributes: { mac: 'auto' } }))).allocation;
    const first = await auto('a');
    pool.network('default').remove(first);
    await durable(ask('b', { network: 'n3', attributes: { mac: first.attributes.mac } }));
    const byMac = t.mock.method(Network.prototype, 'byMac');
    assert.notEqual((await auto('c')).attributes.mac, first.attributes.mac);
    assert.deepEqual(
      byMac.mock.calls.map((call) => call.this.id),
      ['n3'],
    );
  });

  it("an allocation is checked against its tenant's quota without iterating over all networks", async (t) => {
    const { allocations, tokens, durable, pool } = await startMany();
    await durable(tokens.setTenant(SCOPE, { name: 'acme', vrfs: ['blue'], networks: ['n0'], addresses: 3 }));
    const allocate = (network: string) => durable(allocations.allocate(SCOPE, requestOf('a', { network })));
    const listed = t.mock.getter(Object.getPrototypeOf(pool), 'networks');
    for (const network of ['n0', 'n1', 'n10', 'n11']) await allocate(network);
    await rejects(allocate('n12'), 'quota_exceeded');
    assert.equal(listed.mock.callCount(), 0);
  });
});
