import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { TenantTable } from '../../../../src/core/access/tenant-table.ts';
import { openDnsmasqSync } from '../../../../src/features/hypervisors/local-dhcp/dnsmasq-sync.ts';
import { RenumberingTable } from '../../../../src/core/renumbering/table.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';

const ORIGIN = { at: 1, actor: 'test', request_id: 'r-1' };
const REQUEST = { actor: 'test', requestId: 'r-1' };
const A = '52:54:00:00:00:0a';
const B = '52:54:00:00:00:0b';

const added = (network: string, cidr: string, more: object = {}): PoolEvent => {
  return {
    type: 'network_added',
    network,
    cidr,
    excluded: [],
    strategy: 'lowest',
    unique_mac: true,
    ...ORIGIN,
    ...more,
  };
};
const address = (type: 'ip_allocated' | 'ip_updated' | 'ip_released', ip: string, more: object): PoolEvent => {
  return { type, network: 'lan', ip, vm_id: 'a', nic: '', ...ORIGIN, ...more };
};

async function open(t: TestContext) {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-dnsmasq-'));
  const pool = new AddressSpace();
  const tenants = new TenantTable();
  const warnings: unknown[] = [];
  const log = { info: () => undefined, warn: (text: unknown) => void warnings.push(text) };
  const sync = await openDnsmasqSync(
    { dir, vrf: 'default' },
    { pool, renumberings: new RenumberingTable(), tenants },
    log,
  );
  t.after(async () => {
    await sync.close();
    rmSync(dir, { recursive: true });
  });
  const deliver = (...events: PoolEvent[]) => {
    for (const event of events) pool.apply(event);
    sync.add({ position: '1', source: 'own', events });
  };
  deliver(added('lan', '10.0.0.0/24'));
  sync.noteCommit(REQUEST, ['lan']);
  /** Delivers events, waits as a request does, and returns the DHCP lines. */
  const commit = async (...events: PoolEvent[]) => {
    deliver(...events);
    await sync.served(REQUEST);
    return readdirSync(join(dir, 'dhcp')).map((name) => readFileSync(join(dir, 'dhcp', name), 'utf8').trim());
  };
  const delegate = (name: string, network: string) => {
    const event = { type: 'tenant_set', name, vrfs: [], networks: [[network, 0]], ...ORIGIN } as const;
    tenants.apply(event);
    sync.add({ position: '1', source: 'own', events: [event] });
  };
  /** As `commit`, but returns the lines of the hosts files. */
  const names = async (...events: PoolEvent[]) => {
    await commit(...events);
    const texts = readdirSync(join(dir, 'hosts')).map((name) => readFileSync(join(dir, 'hosts', name), 'utf8'));
    return texts.join('').split('\n').filter(Boolean).sort();
  };
  return { dir, sync, warnings, commit, delegate, names };
}

describe('DnsmasqSync', () => {
  it("if one NIC of a VM is marked as primary, DHCP gives the VM's other NICs no default gateway", async (t) => {
    const { dir, sync, commit, delegate } = await open(t);
    await sync.start();
    const isWithheld = async (...events: PoolEvent[]) => {
      await commit(...events);
      return readdirSync(join(dir, 'options')).includes('ippool-10.1.0.2');
    };
    await commit(
      added('back', '10.1.0.0/24', { gateway: '10.1.0.1' }),
      added('front', '10.2.0.0/24', { gateway: '10.2.0.1', vrf: 'provider' }),
      address('ip_allocated', '10.1.0.2', { network: 'back', nic: 'eth0', mac: A }),
    );
    const primary = (type: 'ip_allocated' | 'ip_released', nic: string) =>
      address(type, '10.2.0.2', { network: 'front', nic, mac: B, meta: { primary: true } });
    assert.equal(await isWithheld(primary('ip_allocated', 'eth1')), true);
    assert.equal(await isWithheld(primary('ip_released', 'eth1')), false);
    assert.equal(await isWithheld(primary('ip_allocated', 'eth0')), false);
    delegate('other', 'front');
    assert.equal(await isWithheld(primary('ip_released', 'eth0'), primary('ip_allocated', 'eth1')), false);
  });

  it('the server writes no DHCP entries for dnsmasq in a network that gives each VM its own subnet', async (t) => {
    const { sync, commit } = await open(t);
    await sync.start();
    const allocated = address('ip_allocated', '10.200.0.2', { network: 'micro', mac: A });
    assert.deepEqual(await commit(added('micro', '10.200.0.0/24', { subnet_length: 30 }), allocated), []);
  });

  it("the server writes none of dnsmasq's files until it has loaded its data", async (t) => {
    const { dir, sync } = await open(t);
    await sync.served(REQUEST);
    assert.deepEqual(readdirSync(dir), []);
  });

  for (const domain of ['vm.test', undefined]) {
    it(`if two tenants use the same host name in ${domain ?? 'networks without a domain'}, dnsmasq keeps serving it for the tenant that had it first`, async (t) => {
      const { sync, delegate, names } = await open(t);
      await sync.start();
      const web = domain === undefined ? 'web' : `web.${domain}`;
      const named = (type: 'ip_allocated' | 'ip_updated' | 'ip_released', network: string, ip: string) =>
        address(type, ip, { network, vm_id: ip, hostname: 'web' });
      const meta = { domain };
      await names(added('old', '10.1.0.0/24', { meta }), added('new', '10.2.0.0/24', { meta }));
      delegate('b', 'old');
      await names(address('ip_allocated', '10.1.0.2', { network: 'old', vm_id: '10.1.0.2' }));
      const both = [`10.2.0.2 ${web}`, `10.2.0.3 ${web}`];
      await names(named('ip_allocated', 'new', '10.2.0.2'), named('ip_allocated', 'new', '10.2.0.3'));
      assert.deepEqual(await names(named('ip_updated', 'old', '10.1.0.2')), both);
      assert.deepEqual(await names(added('more', '10.3.0.0/24')), both, 'after all entries were replaced');
      assert.deepEqual(await names(named('ip_released', 'new', '10.2.0.2')), both.slice(1));
      assert.deepEqual(await names(named('ip_released', 'new', '10.2.0.3')), [`10.1.0.2 ${web}`]);
    });
  }

  it('if tenant B has the DNS domain web.vm.test, dnsmasq keeps the name web.vm.test for a VM of tenant A, but not db.web.vm.test', async (t) => {
    const { sync, delegate, names } = await open(t);
    await sync.start();
    const before = await names(
      added('outer', '10.1.0.0/24', { meta: { domain: 'vm.test' } }),
      added('inner', '10.2.0.0/24', { meta: { domain: 'web.vm.test' } }),
      address('ip_allocated', '10.1.0.2', { network: 'outer', vm_id: 'a', hostname: 'web' }),
      address('ip_allocated', '10.1.0.3', { network: 'outer', vm_id: 'b', hostname: 'db.web.vm.test' }),
      address('ip_allocated', '10.2.0.2', { network: 'inner', vm_id: 'c', hostname: 'db' }),
    );
    assert.deepEqual(before, ['10.2.0.2 db.web.vm.test']);
    delegate('b', 'inner');
    assert.deepEqual(await names(), ['10.1.0.2 web.vm.test', '10.2.0.2 db.web.vm.test']);
  });

  it('if a VM has several addresses on one MAC, dnsmasq is given the oldest, and the next oldest after its release', async (t) => {
    const { sync, commit } = await open(t);
    await sync.start();
    await commit(address('ip_allocated', '10.0.0.9', { mac: A }));
    const alias = address('ip_allocated', '10.0.0.2', { nic: 'alias', mac: A, at: 2 });
    assert.deepEqual(await commit(alias), [`${A},id:*,10.0.0.9`]);
    assert.deepEqual(await commit(address('ip_released', '10.0.0.9', {})), [`${A},id:*,10.0.0.2`]);
  });

  it('the server gives dnsmasq no address for a MAC as long as several VMs have that MAC', async (t) => {
    const { sync, warnings, commit } = await open(t);
    await sync.start();
    await commit(address('ip_allocated', '10.0.0.9', { mac: A }));
    const clones = ['10.0.0.3', '10.0.0.2'].map((ip) => address('ip_allocated', ip, { vm_id: `vm-${ip}`, mac: A }));
    assert.deepEqual(await commit(...clones), []);
    assert.match(String(warnings.at(-1)), /52:54:00:00:00:0a .*a, vm-10.0.0.2, vm-10.0.0.3.*its own MAC/);
    assert.deepEqual(await commit(address('ip_updated', '10.0.0.9', { mac: B })), [`${B},id:*,10.0.0.9`]);
    const released = address('ip_released', '10.0.0.3', { vm_id: 'vm-10.0.0.3' });
    assert.deepEqual(await commit(released), [`${A},id:*,10.0.0.2`, `${B},id:*,10.0.0.9`]);
  });

  it('the server writes no DHCP entry for a multi-IP allocation, a VRF that dnsmasq does not serve, or a network that allows duplicate MACs', async (t) => {
    const { sync, commit } = await open(t);
    await sync.start();
    await commit(
      added('twin', '10.0.0.0/24', { vrf: 'blue' }),
      added('loose', '10.1.0.0/24', { unique_mac: undefined }),
    );
    const lines = await commit(
      address('ip_allocated', '10.0.0.2', { mac: A }),
      address('ip_allocated', '10.0.0.2', { mac: B, network: 'twin', vrf: 'blue' }),
      address('ip_allocated', '10.1.0.2', { mac: B, network: 'loose' }),
      address('ip_allocated', '10.0.0.8', { mac: B, vm_id: 'b', end_ip: '10.0.0.9' }),
    );
    assert.deepEqual(lines, [`${A},id:*,10.0.0.2`]);
  });

  it("at startup, the server deletes the stale files that it wrote for dnsmasq, and leaves a user's files in the same folder alone", async (t) => {
    const { dir, sync, commit } = await open(t);
    await sync.start();
    await commit(address('ip_allocated', '10.0.0.2', { mac: A }));
    writeFileSync(join(dir, 'dhcp/ippool-notes'), 'mine');
    const restarted = await open(t);
    rmSync(restarted.dir, { recursive: true });
    cpSync(dir, restarted.dir, { recursive: true });
    await restarted.sync.start();
    assert.deepEqual(await restarted.commit(), ['mine']);
  });

  it('the server keeps one dnsmasq hosts file for each /28, and deletes the file when its last name is removed', async (t) => {
    const { dir, sync, commit } = await open(t);
    await sync.start();
    const names = () => readFileSync(join(dir, 'hosts/ippool-10.0.0.0_28'), 'utf8');
    await commit(address('ip_allocated', '10.0.0.3', { hostname: 'a' }));
    await commit(address('ip_allocated', '10.0.0.2', { vm_id: 'b', hostname: 'b' }));
    assert.equal(names(), '10.0.0.2 b\n10.0.0.3 a\n');
    await commit(address('ip_released', '10.0.0.2', { vm_id: 'b' }));
    assert.equal(names(), '10.0.0.3 a\n');
    await commit(address('ip_updated', '10.0.0.3', {}));
    assert.deepEqual(readdirSync(join(dir, 'hosts')), []);
  });

  it('the server lets distant IPs of an IPv6 /64 share a dnsmasq hosts file, to limit the number of files', async (t) => {
    const { dir, sync, commit } = await open(t);
    await sync.start();
    const ips = ['fd00::2', 'fd00::f', 'fd00::7:0:4001', 'fd00::10'];
    await commit(
      added('v6', 'fd00::/64'),
      ...ips.map((ip) => address('ip_allocated', ip, { network: 'v6', vm_id: ip, hostname: 'a' })),
    );
    assert.deepEqual(readdirSync(join(dir, 'hosts')).sort(), ['ippool-fd00::10_124', 'ippool-fd00::_124']);
  });

  it("the server keeps a VM's name out of dnsmasq's hosts files if the name falls inside another network's DNS domain", async (t) => {
    const { dir, sync, commit } = await open(t);
    await sync.start();
    await commit(
      added('outer', '10.1.0.0/24', { meta: { domain: 'test' } }),
      added('inner', '10.2.0.0/24', { meta: { domain: 'VM.test' } }),
      ...['db.vm', 'db.vm.test', 'vm', 'db.other'].map((hostname, index) =>
        address('ip_allocated', `10.1.0.${index + 2}`, { network: 'outer', vm_id: hostname, hostname }),
      ),
      address('ip_allocated', '10.2.0.2', { network: 'inner', hostname: 'db' }),
    );
    const names = readdirSync(join(dir, 'hosts')).map((name) => readFileSync(join(dir, 'hosts', name), 'utf8'));
    assert.deepEqual(names, ['10.1.0.5 db.other.test\n', '10.2.0.2 db.vm.test\n']);
  });

  it("concurrent requests that wait for a dnsmasq update do not each make the server read its machine's interface addresses", async (t) => {
    const { sync } = await open(t);
    const reserveAddresses = t.mock.fn(() => Promise.resolve());
    await sync.start({ reserveAddresses });
    reserveAddresses.mock.resetCalls();
    await Promise.all(Array.from({ length: 20 }, () => sync.served(REQUEST)));
    const count = reserveAddresses.mock.callCount();
    assert.ok(count > 0 && count < 5, `${count} calls`);
  });

  it('if dnsmasq is not running, every request that waits for a DHCP update gets a warning, but the server logs the warning only once', async (t) => {
    const { sync, warnings } = await open(t);
    await sync.start();
    for (const warning of await Promise.all([sync.served(REQUEST), sync.served(REQUEST)])) {
      assert.match(String(warning), /not running/);
    }
    assert.equal(warnings.length, 1);
  });
});
