// The order and the timing of the work, which a real server cannot show. bind.integration.test.ts has the rest.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TenantTable } from '../../../../src/core/access/tenant-table.ts';
import { RenumberingTable } from '../../../../src/core/renumbering/table.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { type DnsRecord, txtData, type Update } from '../../../../src/features/hypervisors/site-dns/message.ts';
import { SiteDns } from '../../../../src/features/hypervisors/site-dns/site-dns.ts';

const COMMON = { network: 'default', at: 0, actor: 'test', request_id: 'r' };

function allocated(index: number): PoolEvent {
  const ip = `10.0.${index >> 8}.${index & 255}`;
  return { type: 'ip_allocated', ip, vm_id: `vm${index}`, nic: '', hostname: `vm${index}`, ...COMMON };
}

function recordsOf(index: number): DnsRecord[] {
  const name = `vm${index}.vm.test`;
  const data = `10.0.${index >> 8}.${index & 255}`;
  return [
    { name, type: 'A', ttl: 60, data },
    { name, type: 'TXT', ttl: 60, data: txtData('ippool-owner=site1', data) },
  ];
}

function networkAdded(network: string, cidr: string, meta: { domain?: string }): PoolEvent {
  return { type: 'network_added', cidr, excluded: [], strategy: 'lowest', meta, ...COMMON, network };
}

function setUp({ meta = { domain: 'vm.test' } as { domain?: string }, vrf = 'default', zone = 'vm.test' } = {}) {
  const pool = new AddressSpace();
  const tenants = new TenantTable();
  const state = {
    zone: [] as DnsRecord[],
    sent: [] as string[],
    changes: [] as string[],
    transfers: 0,
    now: 0,
    isLeader: true,
    isDown: false,
    /** The response to an update of a name, if it is not NOERROR. */
    codes: new Map<string, string>(),
    atBarrier: [] as PoolEvent[],
  };
  const answer = <T>(value: T) => (state.isDown ? Promise.reject(new Error('Down')) : Promise.resolve(value));
  const server = {
    address: 'test:53',
    probe: () => answer(undefined),
    async *transfer() {
      state.transfers++;
      yield await answer(state.zone);
    },
    async update(_zone: string, updates: readonly Update[]) {
      const [refusal] = updates.flatMap(({ changes }) => state.codes.get(String(changes[0]?.name)) ?? []);
      if (refusal !== undefined) return refusal;
      const code = await answer('NOERROR');
      for (const { type, name, data, class: kind } of updates.flatMap(({ changes }) => changes)) {
        const sign = kind === 'NONE' ? '-' : '+';
        if (type === 'A') state.sent.push(sign + name);
        if (type !== 'TXT') state.changes.push(sign + data);
      }
      return code;
    },
  };
  const apply = (...events: PoolEvent[]) => {
    for (const event of events) pool.apply(event);
    dns.add({ events, position: '', source: 'live' });
  };
  const dns = new SiteDns({
    pool,
    server,
    renumberings: new RenumberingTable(),
    tenants,
    vrf,
    zones: [zone],
    owner: 'site1',
    isLeader: () => state.isLeader,
    barrier: () => Promise.resolve(apply(...state.atBarrier.splice(0))),
    clock: () => state.now,
    log: { info: () => undefined, warn: () => undefined },
  });
  apply(networkAdded('default', '10.0.0.0/16', meta));
  return { dns, state, apply, tenants };
}

describe('SiteDns', () => {
  it('the DNS updater publishes the address of a VM that has its own subnet', async () => {
    const { dns, state, apply } = setUp();
    apply({ ...networkAdded('micro', '10.200.0.0/24', { domain: 'vm.test' }), subnet_length: 30 } as PoolEvent);
    apply({ ...allocated(1), network: 'micro', ip: '10.200.0.6' } as PoolEvent);
    await dns.sync();
    assert.deepEqual(state.changes, ['+10.200.0.6']);
  });

  it('the DNS updater does not block the event loop while it compares a large zone, and sends no change if the zone is already correct', async () => {
    const { dns, state, apply } = setUp();
    const indexes = Array.from({ length: 400 }, (_, index) => index + 1);
    apply(...indexes.map(allocated));
    state.zone = indexes.flatMap(recordsOf);
    const turns = { before: 0, after: 0 };
    const count = () => {
      turns[state.transfers === 0 ? 'before' : 'after']++;
      immediate = setImmediate(count);
    };
    let immediate = setImmediate(count);
    await dns.sync();
    clearImmediate(immediate);
    assert.ok(turns.before >= 5 && turns.after >= 10, JSON.stringify(turns));
    assert.deepEqual(state.sent, []);
  });

  it("the DNS updater reads the cluster's latest changes before it deletes stale records, so that a newly allocated VM keeps its record", async () => {
    const { dns, state } = setUp();
    state.zone = [1, 2].flatMap(recordsOf);
    state.atBarrier = [allocated(1)];
    await dns.sync();
    assert.deepEqual(state.sent, ['-vm2.vm.test']);
  });

  it('a node sends DNS updates only while it is the cluster leader, and rereads the zone when it becomes the leader', async () => {
    const { dns, state, apply } = setUp();
    await dns.sync();
    state.isLeader = false;
    apply(allocated(1));
    await dns.sync();
    assert.deepEqual([state.sent, dns.status.active], [[], false]);
    state.isLeader = true;
    await dns.sync();
    assert.deepEqual([state.sent, state.transfers], [['+vm1.vm.test'], 2]);
  });

  it('the DNS updater sends a new record without a zone transfer, and restores a record that is missing from the zone after five minutes', async () => {
    const { dns, state, apply } = setUp();
    await dns.sync();
    apply(allocated(1));
    await dns.sync();
    assert.deepEqual([state.sent, state.transfers], [['+vm1.vm.test'], 1]);
    state.now = 300_000;
    await dns.sync();
    assert.deepEqual(state.sent, ['+vm1.vm.test', '+vm1.vm.test']);
  });

  it("while the DNS server is down, the DNS updater's status shows the time since the first change that it could not send", async () => {
    const { dns, state, apply } = setUp();
    await dns.sync();
    state.now = 1000;
    state.isDown = true;
    apply(allocated(1));
    for (; state.now < 61_000; state.now += 15_000) await dns.sync();
    assert.deepEqual([dns.status.zones[0]?.lag_seconds, dns.status.zones[0]?.error], [60, 'Down']);
    state.isDown = false;
    await dns.sync();
    assert.deepEqual([dns.status.zones[0]?.lag_seconds, dns.status.zones[0]?.error], [0, null]);
    assert.deepEqual(state.sent, ['+vm1.vm.test']);
  });

  for (const code of ['NXRRSET', 'YXRRSET']) {
    it(`if the DNS server always rejects a name with ${code}, the DNS updater reports the problem and retries only once a minute`, async () => {
      const { dns, state, apply } = setUp();
      const wait = async (seconds: number) => {
        const before = state.transfers;
        for (const end = state.now + seconds * 1000; state.now < end; state.now += 1000) await dns.sync();
        return state.transfers - before;
      };
      state.codes.set('vm1.vm.test', code);
      apply(allocated(1), allocated(2));
      await dns.sync();
      assert.deepEqual([state.sent, dns.status.zones[0]?.problems], [['+vm2.vm.test'], []]);
      state.zone = recordsOf(2);
      await wait(180);
      assert.match(String(dns.status.zones[0]?.problems), new RegExp(`vm1\\.vm\\.test \\(${code}\\)`));
      assert.equal(await wait(180), 3);
      assert.equal(dns.status.zones[0]?.lag_seconds, 0);
      state.codes.clear();
      await wait(60);
      assert.deepEqual([state.sent.at(-1), dns.status.zones[0]?.problems], ['+vm1.vm.test', []]);
    });
  }

  it('the DNS updater does not report an NXRRSET error as a problem before it has refreshed its cached copy of the zone', async () => {
    const { dns, state, apply } = setUp();
    await dns.sync();
    state.codes.set('vm1.vm.test', 'NXRRSET');
    for (const index of [1, 2]) {
      apply({ ...allocated(index), hostname: 'vm1' } as PoolEvent);
      await dns.sync();
    }
    assert.deepEqual([state.transfers, dns.status.zones[0]?.problems], [1, []]);
  });

  const WRONG_POOLS = {
    'an empty data folder': { meta: {} },
    'the data of another site': { meta: { domain: 'other.test' } },
    'a misspelled VRF': { vrf: 'defautl' },
  };
  for (const [name, options] of Object.entries(WRONG_POOLS)) {
    it(`if ippool is started with ${name} by mistake, it keeps its records in the DNS zone and reports an error`, async () => {
      const { dns, state } = setUp(options);
      state.zone = [1, 2].flatMap(recordsOf);
      await dns.sync();
      assert.deepEqual(state.sent, []);
      assert.match(String(dns.status.zones[0]?.error), /Check --data and --dns-vrf/);
    });
  }

  it('the DNS updater starts deleting stale records from a zone once some network has its DNS domain in that zone', async () => {
    const { dns, state, apply } = setUp({ meta: {} });
    state.zone = recordsOf(1);
    await dns.sync();
    apply(networkAdded('lab', '10.1.0.0/24', { domain: 'lab.vm.test' }));
    state.now = 15_000;
    await dns.sync();
    assert.deepEqual([state.sent, dns.status.zones[0]?.error], [['-vm1.vm.test'], null]);
  });

  for (const [zone, changes] of [
    ['10.in-addr.arpa', ['-old.vm.test']],
    ['7.0.10.in-addr.arpa', ['-old.vm.test']],
    ['1.10.in-addr.arpa', []],
  ] as const) {
    it(`the DNS updater empties a reverse zone of stale PTR records only if the zone overlaps an ippool network: ${zone}`, async () => {
      const { dns, state } = setUp({ zone });
      const name = `${'1.'.repeat(6 - zone.split('.').length)}${zone}`;
      state.zone = [
        { name, type: 'PTR', ttl: 60, data: 'old.vm.test' },
        { name, type: 'TXT', ttl: 60, data: txtData('ippool-owner=site1', 'old.vm.test') },
      ];
      await dns.sync();
      assert.deepEqual(state.changes, changes);
    });
  }

  it('if VMs of two tenants have the same DNS name, the tenant that already has the record keeps it until its VM releases the name', async () => {
    const { dns, state, apply, tenants } = setUp();
    apply(networkAdded('lab', '10.1.0.0/24', { domain: 'vm.test' }));
    tenants.apply({ type: 'tenant_set', name: 'acme', vrfs: [], networks: [['lab', 0]], ...COMMON });
    const inLab = (type: 'ip_allocated' | 'ip_released', ip: string) =>
      ({ type, ip, vm_id: ip, nic: '', hostname: 'vm1', ...COMMON, network: 'lab' }) as const;
    apply(allocated(1), inLab('ip_allocated', '10.1.0.5'));
    state.zone = [
      { name: 'vm1.vm.test', type: 'A', ttl: 60, data: '10.1.0.5' },
      { name: 'vm1.vm.test', type: 'TXT', ttl: 60, data: txtData('ippool-owner=site1', '10.1.0.5') },
    ];
    await dns.sync();
    assert.deepEqual(state.changes, []);
    assert.match(String(dns.status.zones[0]?.problems), /^vm1\.vm\.test belongs to the tenant acme.*10\.0\.0\.1/);
    assert.deepEqual(dns.status.zones[0]?.problem_details, [{ name: 'vm1.vm.test', ip: '10.0.0.1' }]);
    apply(inLab('ip_released', '10.1.0.5'), inLab('ip_allocated', '10.1.0.6'));
    await dns.sync();
    assert.deepEqual(state.changes.splice(0), ['-10.1.0.5', '+10.1.0.6']);
    apply(inLab('ip_released', '10.1.0.6'));
    await dns.sync();
    assert.deepEqual([state.changes, dns.status.zones[0]?.problems], [['-10.1.0.6', '+10.0.0.1'], []]);
  });

  it("the DNS updater refuses to publish a name below a tenant's DNS domain for a VM that does not belong to that tenant", async () => {
    const { dns, state, apply, tenants } = setUp();
    apply(networkAdded('lab', '10.1.0.0/24', { domain: 'vm1.vm.test' }));
    apply(allocated(1), { ...allocated(2), hostname: 'db.vm1.vm.test' } as PoolEvent);
    await dns.sync();
    assert.deepEqual(state.sent, []);
    const event = { type: 'tenant_set', name: 'acme', vrfs: [], networks: [['lab', 0]], ...COMMON } as const;
    tenants.apply(event);
    dns.add({ events: [event], position: '', source: 'live' });
    await dns.sync();
    assert.deepEqual(state.sent, ['+vm1.vm.test']);
  });

  it("in DNS, a VM's host name displaces another VM's existing alias only if both VMs belong to the same tenant", async () => {
    const { dns, state, apply, tenants } = setUp();
    apply(networkAdded('lab', '10.1.0.0/24', { domain: 'vm.test' }));
    tenants.apply({ type: 'tenant_set', name: 'acme', vrfs: [], networks: [['lab', 0]], ...COMMON });
    const inLab = (ip: string, names: object) =>
      ({ type: 'ip_allocated', ip, vm_id: ip, nic: '', ...names, ...COMMON, network: 'lab' }) as const;
    apply(inLab('10.1.0.5', { meta: { aliases: ['vm1', 'vm2'] } }), allocated(1));
    await dns.sync();
    assert.deepEqual(state.changes.splice(0).sort(), ['+10.0.0.1', '+10.1.0.5']);
    apply(allocated(2));
    await dns.sync();
    assert.deepEqual(state.changes, []);
    apply(inLab('10.1.0.6', { hostname: 'vm2' }));
    await dns.sync();
    assert.deepEqual(state.changes, ['-10.1.0.5', '+10.1.0.6']);
  });

  it('the DNS updater sends the last changes when it is closed', async () => {
    const { dns, state, apply } = setUp();
    await dns.sync();
    apply(allocated(1));
    await dns.close();
    assert.deepEqual(state.sent, ['+vm1.vm.test']);
  });
});
