import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { AgentGuard } from '../../../../src/features/hypervisors/holds/agent-guard.ts';
import { decideHold, heldIn } from '../../../../src/features/hypervisors/holds/held-addresses.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { HostTable } from '../../../../src/features/hypervisors/host-state/table.ts';
import { MemoryEngine, Shelf } from '../../cluster/log/memory-engine.ts';
import { logStore } from '../../cluster/log/node.ts';
import { type AppOptions, NOW } from '../../../support/app.ts';
import { ManualStore, settled } from '../../../support/manual-store.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { SCOPE, startService } from '../../../support/service.ts';
import { decideUpdate } from '../../../../src/core/pool/decide/update.ts';
import { startSite } from '../../../support/site.ts';

const LAN = { cidr: '10.9.0.0/28', strategy: 'lowest', sticky_seconds: 0, unique_mac: true } as const;
const ORIGIN = { at: NOW, actor: 'test', request_id: 'r-0' };
const IP = '10.9.0.2';
const SECOND = '10.9.0.3';
const THIRD = '10.9.0.4';
const MAC = '52:54:00:00:00:01';
const OTHER_MAC = '52:54:00:00:00:02';
const PLACED = { vm_id: 'web', nic: 'eth0', mac: MAC, host: 'hv1' };
const HOSTLESS = { vm_id: 'web', nic: 'eth1', mac: OTHER_MAC };
const REPORTS = ['hv1', 'hv2'].map(
  (name) => ({ type: 'host_reported', name, networks: ['default'], problems: [], ...ORIGIN }) as const,
);

/** The network `default`, which the agents on `hv1` and `hv2` serve. */
async function start(options: AppOptions = {}) {
  const { store = new MemoryStore() } = options;
  const site = await startSite({ ...LAN, ...options, store });
  const hosts = new HostTable();
  for (const report of REPORTS) {
    site.reducers.apply(report);
    hosts.apply(report);
  }
  const network = site.pool.network('default');
  const guard = new AgentGuard({ pool: site.pool, hosts, store, realms: { keyOf: ({ vrf }) => vrf } });
  const give = (body: object) => site.give({ network: 'default', ...body });
  return {
    ...site,
    give,
    /** Adds an address that has not inherited its VM's host, as in the data of release 1.2.0. */
    giveHostless: async () => {
      const given = await give(HOSTLESS);
      const change = { host: null, migrating_to: null };
      for (const event of decideUpdate(network, network.byOwner(HOSTLESS)!, change, ORIGIN)) site.reducers.apply(event);
      return given;
    },
    /** Changes an allocation by asking for it again. */
    repeat: async (body: object) => {
      const response = await site.post('/allocations', { network: 'default', ...body });
      assert.equal(response.status, 200, response.text);
    },
    holds: () => heldIn(network).map(({ offset, owner, hosts }) => [network.ipAt(offset), owner.vm_id, ...hosts]),
    protects: (ip: string) => guard.protects(network, network.byOffset(network.offsetOf(ip)!)!),
    /** Lets all hosts confirm all their holds. */
    confirm: () => {
      for (const held of heldIn(network)) for (const event of decideHold(held, [], ORIGIN)) site.pool.apply(event);
    },
    release: async ({ id }: { id: string }) => {
      const response = await site.post(`/allocations/${id}/release`);
      assert.ok(response.ok, response.text);
    },
    change: async ({ id }: { id: string }, body: object) => {
      const response = await site.patch(`/allocations/${id}`, body);
      assert.equal(response.status, 200, response.text);
    },
    reserve: async (body: object) => {
      const response = await site.post<{ id: string }>('/networks/default/reservations', { reason: 'mine', ...body });
      assert.equal(response.status, 201, response.text);
      return response.body.id;
    },
    refusal: async (body: object) =>
      (await site.post<{ code?: string }>('/allocations', { network: 'default', ...body })).body.code,
  };
}

describe('a lease that an agent serves', () => {
  it('the address of an expired lease is held until the agent that served it confirms that it is unused', async () => {
    const { give, pass, networks, holds, refusal, confirm } = await start();
    await give({ ...PLACED, ttl: 6 });
    await give({ vm_id: 'unserved', ttl: 6 });
    pass(7000);
    await networks.sweep(SCOPE);
    assert.deepEqual(holds(), [[IP, 'web', 'hv1']]);
    assert.equal(await refusal({ vm_id: 'db', ip: IP }), 'address_reserved');
    confirm();
    assert.equal((await give({ vm_id: 'db' })).ip, IP);
  });

  it('another VM cannot get the address of an agent-served lease that has expired but is not cleaned up yet', async () => {
    const { give, pass, refusal } = await start();
    await give({ ...PLACED, ttl: 6 });
    pass(7000);
    assert.equal(await refusal({ vm_id: 'db', ip: IP }), 'address_reserved');
  });

  it('a VM whose agent-served lease has expired gets the same address again', async () => {
    const { give, pass, holds } = await start({ strategy: 'round-robin' });
    await give({ ...PLACED, ttl: 6 });
    pass(7000);
    assert.equal((await give(PLACED)).ip, IP);
    assert.deepEqual(holds(), [[IP, 'web', 'hv1']]);
  });

  it('in a cluster, a VM on a host with an agent gets the same address again after its lease has expired', async (t) => {
    const pool = new AddressSpace();
    const reducers = reducersOf(pool);
    const store = logStore(t, new MemoryEngine(new Shelf()), { node: 'n1', reducers });
    const { give, pass } = await start({ store, pool, timeoutMs: 10_000 });
    await give({ ...PLACED, ttl: 6 });
    pass(7000);
    assert.equal((await give(PLACED)).ip, IP);
    assert.equal(pool.ofVm('web')[0]?.allocation.attributes.epoch, 0);
  });

  it('shortening a lease that an agent serves by DHCP adds no hold, because its expiry will', async () => {
    const { give, repeat, holds } = await start();
    await give({ ...PLACED, ttl: 600 });
    await repeat({ ...PLACED, ttl: 6 });
    assert.deepEqual(holds(), []);
  });
});

describe('an address that names no host', () => {
  it("when an allocation that names no host is released, its address is held until the hosts of the VM's other allocations confirm", async () => {
    const { give, giveHostless, repeat, release, holds } = await start();
    await give(PLACED);
    await repeat({ ...PLACED, host: 'hv2', migrating: true });
    await release(await giveHostless());
    assert.deepEqual(holds(), [[SECOND, 'web', 'hv1', 'hv2']]);
  });

  it("when an allocation that names no host is released, its address is held even if the VM's only allocation with a host was released first", async () => {
    const { give, giveHostless, release, holds } = await start();
    const placed = await give(PLACED);
    const hostless = await giveHostless();
    await release(placed);
    await release(hostless);
    assert.deepEqual(holds().sort(), [
      [IP, 'web', 'hv1'],
      [SECOND, 'web', 'hv1'],
    ]);
  });

  it("when a VM is deleted, an address whose allocation names no host is held until all of the VM's hosts confirm that it is unused", async () => {
    const { give, giveHostless, remove, holds } = await start();
    await give(PLACED);
    await giveHostless();
    await give({ ...PLACED, nic: 'eth2', mac: '52:54:00:00:00:03', host: 'hv2' });
    assert.equal((await remove('/vms/web?all_vrfs=true')).status, 200);
    assert.deepEqual(holds().sort(), [
      [IP, 'web', 'hv1'],
      [SECOND, 'web', 'hv1', 'hv2'],
      [THIRD, 'web', 'hv2'],
    ]);
  });

  it('an address of a VM that an agent serves cannot be reassigned to another VM by force, even if the allocation names no host', async () => {
    const { give, giveHostless, patch } = await start();
    await give(PLACED);
    const { id } = await giveHostless();
    const { body } = await patch<{ code: string }>(`/allocations/${id}`, { vm_id: 'db', force: true });
    assert.equal(body.code, 'address_taken');
  });

  it("a released address is not held just because an agent serves another tenant's VM with the same ID", async () => {
    const { add, give, tokens, release, holds } = await start();
    const { id } = await add('10.8.0.0/24');
    await tokens.setTenant(SCOPE, { name: 'other', vrfs: [], networks: [id] });
    const foreign = await give({ ...PLACED, network: id });
    const hostless = await give(HOSTLESS);
    await release(foreign);
    await give({ ...PLACED, network: id });
    await release(hostless);
    assert.deepEqual(holds(), []);
  });

  it('an address whose allocation names no host is held after its release, even if the VM is just being assigned to a host', async () => {
    const { ask, durable, reducers, allocations, network, store } = await startService(LAN.cidr, LAN);
    for (const report of REPORTS) reducers.apply(report);
    const allocate = ({ vm_id, nic, mac, host }: typeof HOSTLESS & { host?: string }) =>
      ask(vm_id, { owner: { vm_id, nic }, attributes: { mac }, report: host === undefined ? undefined : { host } });
    await durable(allocate(HOSTLESS));
    const allocated = allocate(PLACED);
    await settled();
    assert.equal(store.commits.length, 1);
    await durable(Promise.all([allocated, allocations.release(SCOPE, { network: 'default', owner: HOSTLESS })]));
    const held = heldIn(network).find(({ owner }) => owner.nic === HOSTLESS.nic);
    assert.deepEqual(held?.hosts, ['hv1']);
  });
});

describe('an address inside the reservation of a user', () => {
  const RANGE = '10.9.0.2-10.9.0.5';

  it("a held address stays held when a user's reservation that contains it expires or is deleted", async () => {
    for (const ttl of [undefined, 6]) {
      const { give, reserve, release, remove, pass, networks, pool, refusal } = await start();
      const id = await reserve({ range: RANGE, vm_id: 'web', nic: 'eth0', ttl });
      await release(await give(PLACED));
      if (ttl === undefined) await remove(`/networks/default/reservations/${id}`);
      pass(7000);
      await networks.sweep(SCOPE);
      assert.equal(pool.network('default').reservations.has(id), false);
      assert.equal(await refusal({ vm_id: 'db', ip: IP }), 'address_reserved');
      assert.equal((await give({ vm_id: 'db' })).ip, SECOND);
    }
  });

  /** `web` has had the second address of a range that is reserved for `db`. */
  async function startInsideOther() {
    const site = await start();
    const reservation = await site.reserve({ range: RANGE, vm_id: 'db' });
    const allocation = await site.give({ vm_id: 'db', ip: SECOND });
    await site.change(allocation, { vm_id: 'web', nic: 'eth0', force: true });
    await site.repeat(PLACED);
    await site.release(allocation);
    return { ...site, reservation };
  }

  it('a held address is refused to another VM, even if the address lies in a range that is reserved for that VM', async () => {
    const { give, refusal, confirm } = await startInsideOther();
    assert.equal(await refusal({ vm_id: 'db', ip: SECOND }), 'address_reserved');
    assert.equal(await refusal({ vm_id: 'db', ip: IP, count: 2 }), 'address_reserved');
    confirm();
    assert.equal((await give({ vm_id: 'db', ip: SECOND })).ip, SECOND);
  });

  it('a VM gets its held address back, even if the address lies in a range that is reserved for another VM', async () => {
    const { give } = await startInsideOther();
    assert.equal((await give(PLACED)).ip, SECOND);
  });

  it('the address list shows a held address separately from the reserved range that contains it', async () => {
    const { get } = await startInsideOther();
    type Run = { ip: string; reservation: { vm_id: string; range: string } | null };
    for (const query of ['', '?q=in']) {
      const { body, status, text } = await get<Run[]>(`/networks/default/addresses${query}`);
      assert.equal(status, 200, text);
      assert.deepEqual(
        body.flatMap(({ ip, reservation }) => (reservation ? [[ip, reservation.vm_id, reservation.range]] : [])),
        [
          [IP, 'db', RANGE],
          [SECOND, 'web', SECOND],
          [THIRD, 'db', RANGE],
        ],
      );
    }
  });

  it('an export and import keeps both a held address and the reserved range that contains it', async () => {
    const { get, holds, post } = await startInsideOther();
    const exported = (await get<{ reservations: object[] }>('/export')).body;
    assert.equal((await post('/import', exported)).status, 200);
    for (const reservations of [exported.reservations, exported.reservations.toReversed()]) {
      const next = await startSite({ cidr: '10.1.0.0/24' });
      const response = await next.post('/import', { ...exported, reservations });
      assert.equal(response.status, 200, response.text);
      const [network] = next.pool.networksAt(IP);
      assert.deepEqual([network!.reservations.size, heldIn(network!).length], [2, holds().length]);
    }
  });

  it("a released address that a guest may still use can be reserved for that guest's VM, but for no other VM", async () => {
    const { give, release, reserve, post } = await start();
    await release(await give(PLACED));
    const other = { range: RANGE, vm_id: 'db', reason: 'mine' };
    const { body } = await post<{ code: string }>('/networks/default/reservations', other);
    assert.equal(body.code, 'reservation_overlap');
    await reserve({ range: RANGE, vm_id: 'web', nic: 'eth0' });
  });
});

describe('a served address that is cut loose', () => {
  for (const [title, body] of [
    ['left without a MAC', { mac: null }],
    ['given another MAC', { mac: OTHER_MAC }],
  ] as const) {
    it(`a VM's address is held for the guest that may still use it when the allocation is ${title}`, async () => {
      const { give, change, holds } = await start();
      await change(await give(PLACED), body);
      assert.deepEqual(holds(), [[IP, 'web', 'hv1']]);
    });
  }

  it('changing the description of an address that an agent serves does not put a hold on the address', async () => {
    const { give, change, holds } = await start();
    await change(await give(PLACED), { description: 'front end' });
    await change(await give(HOSTLESS), { description: 'back end' });
    assert.deepEqual(holds(), []);
  });

  it('an agent-served address that is made floating can move to another VM only after the agent has confirmed the change', async () => {
    const { give, repeat, refusal, confirm } = await start();
    await give(PLACED);
    await repeat({ ...PLACED, ip: IP, floating: true });
    const takeover = { vm_id: 'db', nic: 'eth0', ip: IP, floating: true };
    assert.equal(await refusal(takeover), 'address_reserved');
    confirm();
    assert.equal(await refusal(takeover), undefined);
  });

  it('a VM can request its released address for a different NIC during the cool-down, while other VMs are refused', async () => {
    const { give, release, refusal } = await start({ cooldown_seconds: 60 });
    await release(await give(PLACED));
    assert.equal(await refusal({ vm_id: 'db', ip: IP }), 'address_taken');
    assert.equal((await give({ ...PLACED, nic: 'eth7', ip: IP })).ip, IP);
  });

  it('a single transaction cannot both release an address that an agent serves by DHCP and allocate it to another VM', async () => {
    const { give, pool } = await start();
    await give(PLACED);
    const hosts = new HostTable();
    hosts.apply(REPORTS[0]!);
    const guard = new AgentGuard({ pool, hosts, store: new ManualStore() as object, realms: { keyOf: () => '' } });
    const released = { type: 'ip_released', network: 'default', ip: IP, ...PLACED, ...ORIGIN } as const;
    const taken = { type: 'ip_allocated', network: 'default', vm_id: 'db', nic: '', ...ORIGIN } as const;
    assert.throws(() => guard.protect([released, { ...taken, ip: IP }], ORIGIN), { code: 'address_taken' });
    const range = { ...taken, ip: '10.9.0.1', end_ip: SECOND };
    assert.throws(() => guard.protect([released, range], ORIGIN), { code: 'address_reserved' });
  });
});

describe('AgentGuard.protects', () => {
  const CASES = [
    { title: 'an address on a host with an agent', request: {}, now: true },
    { title: 'a lease', request: { ttl: 60 }, now: true },
    { title: 'an address without a host', request: { host: undefined }, now: true },
    { title: 'a reserved address', request: { ip: '10.9.0.9' }, now: true },
    { title: 'a floating address', request: { ip: THIRD, floating: true }, now: false },
    { title: 'an address without a MAC', request: { mac: undefined }, now: false },
    { title: 'an address on a host without an agent', request: { host: 'hv9' }, now: false },
  ];
  for (const { title, request, now } of CASES) {
    it(`the service correctly predicts whether ${title} will be held after its release`, async () => {
      const { give, giveHostless, reserve, protects, release, holds } = await start();
      await give(PLACED);
      const second = { ...HOSTLESS, host: 'hv1', ...request };
      if (second.ip === '10.9.0.9') await reserve({ range: second.ip, vm_id: 'web', nic: 'eth1' });
      const allocation = await (second.host ? give(second) : giveHostless());
      assert.equal(protects(allocation.ip), now);
      await release(allocation);
      assert.equal(holds().length, now ? 1 : 0);
    });
  }
});
