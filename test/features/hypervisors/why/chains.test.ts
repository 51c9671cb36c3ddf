import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { nameLink } from '../../../../src/features/hypervisors/why/name.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { HostReducer } from '../../../../src/features/hypervisors/host-state/reducer.ts';
import { HostTable } from '../../../../src/features/hypervisors/host-state/table.ts';
import { macOf, nicOf, startSite } from '../hosts/site.ts';

const ADDRESS = { vrf: 'default', ip: '10.9.0.2', mac: macOf(1) };
const LEASED = { ...ADDRESS, guest: 'running', lease: 'current' } as const;

/** hv1 has started vm1. */
async function startVm(t: TestContext, store = new MemoryStore()) {
  const site = await startSite(t, { store });
  const hv1 = await site.register(1);
  await hv1.report({ reports_guests: true });
  await hv1.declare(1);
  site.app.pass(1000);
  const tell = (report: object) => hv1.client.hosts.reportGuests('hv1', report);
  const statuses = async (id = 'vm1') =>
    Object.fromEntries((await site.admin.vms.why(id)).links.map(({ link, status }) => [link, status]));
  /** What another node knows after it has loaded a snapshot. */
  const stored = () => {
    const table = new HostTable();
    const reducer = new HostReducer(table);
    for (const event of site.app.reducers.snapshot().events) {
      if (reducer.types.includes(event.type)) reducer.apply(event);
    }
    return table.guests;
  };
  return { ...site, hv1, tell, statuses, stored };
}

describe('the chain of a VM', () => {
  it('"ippool why" skips the dnsmasq check, and reports no fault, for a VM in a network without DHCP', async (t) => {
    const { admin, statuses } = await startVm(t);
    await admin.networks.add({ name: 'storage', cidr: '10.8.0.0/24' });
    await admin.vms.set('static', { host: 'hv1', nics: [{ name: 'eth0', networks: ['storage'] }] });
    assert.deepEqual(await statuses('static'), { allocation: 'ok', dnsmasq: 'skipped', seen: 'unknown' });
  });

  it('"ippool why" says that an address may have leaked while its VM is reported missing, and stops once the VM is reported alive', async (t) => {
    const { admin, app } = await startVm(t);
    await admin.networks.add({ name: 'storage', cidr: '10.8.0.0/24' });
    const { id } = await admin.allocations.create({ network: 'storage', vm_id: 'gone' });
    const findings = async () => (await admin.vms.why('gone')).links.filter(({ link }) => link === 'allocation');
    await admin.reconcile({ network: 'storage', live: ['other'], force: true });
    app.pass(180_000);
    assert.deepEqual((await findings())[1], {
      link: 'allocation',
      status: 'unknown',
      text: '10.8.0.1 may have leaked: its VM or NIC was reported missing 3 min ago',
      remedy: `If no guest has this address any more, run ippool release ${id}`,
    });
    assert.equal((await admin.vms.why('gone')).broken, null);
    assert.match((await admin.allocations.get(id)).missing_since, /^\d{4}-.*Z$/);

    await admin.reconcile({ network: 'storage', live: ['gone'] });
    assert.equal((await findings()).length, 1);
    assert.equal((await admin.allocations.get(id)).missing_since, undefined);
  });

  it('"ippool why" stops showing an allocation as a leak suspect once the host reports that the guest is running', async (t) => {
    const { admin, tell, statuses } = await startVm(t);
    await admin.reconcile({ live: ['other'], force: true });
    assert.equal((await statuses()).allocation, 'unknown');
    await tell({ addresses: [LEASED] });
    assert.equal((await statuses()).allocation, 'ok');
  });

  for (const cidr of ['fd00::/56', '192.0.2.7/32']) {
    it(`"ippool why" skips the dnsmasq check for a VM in ${cidr}, where dnsmasq cannot give a DHCP lease`, async (t) => {
      const { admin, register, statuses } = await startVm(t);
      await admin.networks.add({ name: 'odd', cidr, unique_mac: true });
      await register(2, { networks: ['odd'] });
      await admin.vms.set('vm2', { host: 'hv2', nics: [{ name: 'eth0', ...nicOf(2, 'odd') }] });
      assert.equal((await statuses('vm2')).dnsmasq, 'skipped');
    });
  }

  it('"ippool why" rates a guest\'s DHCP lease as ok, broken, or unknown according to what the host\'s agent has reported', async (t) => {
    const { hv1, tell, statuses } = await startVm(t);
    assert.equal((await statuses()).lease, 'unknown');
    for (const [expected, state] of [
      ['skipped', { guest: 'stopped' }],
      ['unknown', { guest: 'booting' }],
      ['unknown', { guest: 'unknown', lease: 'none' }],
      ['unknown', { lease: 'none' }],
      ['unknown', { lease: 'earlier' }],
      ['broken', { lease: 'never' }],
      ['broken', { lease: 'none', answer: null }],
      ['broken', { lease: 'current', answer: null }],
      ['broken', { lease: 'current', answer: macOf(9) }],
      ['ok', { lease: 'never', answer: macOf(1) }],
      ['ok', { lease: 'current' }],
    ] as const) {
      await tell({ addresses: [{ ...ADDRESS, guest: 'running', ...state }] });
      assert.equal((await statuses()).lease, expected, JSON.stringify(state));
    }
    await hv1.report({ problems: ['dnsmasq is not running. Start it'] }); // without reports_guests, as while those reports fail
    const { dnsmasq, lease } = await statuses();
    assert.deepEqual([dnsmasq, lease], ['broken', 'unknown']);
  });

  it('"ippool why" blames another device that was seen at the VM\'s address', async (t) => {
    const { app, admin, hv1, statuses } = await startVm(t);
    const see = (mac: string) =>
      hv1.client.hosts.reportSightings('hv1', { seen: [{ ...ADDRESS, mac, source: 'neighbor', age: 0 }] });
    await see(macOf(1));
    assert.equal((await statuses()).seen, 'ok');
    app.pass(30_000);
    await see(macOf(9));
    assert.equal((await admin.vms.why('vm1')).broken, 'seen');
  });

  it('"ippool why" explains that a new VM was refused an address, whether it is given the VM\'s ID, host name, or MAC', async (t) => {
    const { admin, hv1 } = await startVm(t);
    for (const number of [2, 3, 4, 5]) await hv1.declare(number);
    await assert.rejects(hv1.declare(6, { hostname: 'late' }), { code: 'pool_exhausted' });
    for (const text of ['vm6', 'LATE', macOf(6)]) {
      assert.match((await admin.vms.why(text)).links[0].text, /VM vm6 was refused on hv1/);
    }
  });

  it('the commands that "ippool why" suggests have their VM IDs quoted for the shell, and include the VRF', async (t) => {
    const { admin } = await startVm(t);
    const remedyOf = async (id: string, vrf?: string) =>
      (await admin.vms.why(id, { vrf })).links.map(({ remedy }) => remedy).join();
    await admin.vms.set('a{1..3}', { host: 'hvv1', nics: [{ name: 'eth0', ...nicOf(2) }] });
    assert.match(await remedyOf('a{1..3}'), /ippool vm move 'a\{1\.\.3\}' --to hv1 --force/);
    const { id } = await admin.networks.add({ cidr: '10.8.0.0/24', vrf: 'blue' });
    await admin.allocations.create({ network: id, vm_id: '~a' });
    await admin.vms.delete('~a');
    assert.match(await remedyOf('~a', 'blue'), /ippool vm restore '~a' --vrf blue/);
  });

  it('"ippool why" advises restoring a deleted VM, instead of blaming a start of that VM that was refused two days ago', async (t) => {
    const { admin, tell } = await startVm(t);
    await tell({ refusals: [{ vm_id: 'vm1', macs: [], text: 'No service', age: 2 * 86_400 }] });
    await admin.vms.delete('vm1');
    const { links, refused_start } = await admin.vms.why('vm1');
    assert.match(links[0].remedy, /vm restore vm1/);
    assert.equal(refused_start?.text, 'No service');
  });

  it('"ippool why" shows a limited token nothing about other VMs and hosts', async (t) => {
    const { admin, clientWith, register, tell } = await startVm(t);
    const hv2 = await register(2);
    await admin.networks.add({ name: 'other', cidr: '10.8.0.0/24' });
    const limitedTo = async (name: string) =>
      clientWith((await admin.tokens.create({ name, role: 'viewer', networks: [name] })).secret);
    const inside = await limitedTo('lan');
    const outside = await limitedTo('other');
    await tell({
      faults: [{ vrf: 'default', subjects: [ADDRESS.ip], text: 'A secret. Another secret' }],
      refusals: [{ vm_id: 'vm1', hostname: 'vm1', macs: [macOf(1)], text: 'A secret', age: 0 }],
    });
    const chain = await inside.vms.why('vm1');
    assert.deepEqual([chain.broken, chain.refused_start?.host], ['dnsmasq', null]);
    assert.doesNotMatch(JSON.stringify(chain), /secret/);
    for (const { vms } of [outside, hv2.client]) {
      assert.equal(JSON.stringify(await vms.why('vm1')), JSON.stringify(await vms.why('vm9')).replaceAll('vm9', 'vm1'));
    }
    assert.match((await hv2.client.vms.why('vm1')).links[0].text, /no such VM on hv2/);
    await admin.vms.set('vm3', { host: 'hv3', nics: [{ name: 'eth0', ...nicOf(3) }] });
    assert.doesNotMatch(JSON.stringify(await inside.vms.why('vm3')), /hv1|hv2|registered/);
  });

  it('"ippool why" reports a fault if a VM\'s name could not be published to the external DNS server', () => {
    const network = { settings: { meta: { domain: 'vm.test' } } };
    const attributes = { hostname: 'web', meta: { aliases: ['www'] } };
    const subject = { scope: {}, network, ip: ADDRESS.ip, allocation: { size: 1n, attributes } };
    const zone = { zone: 'vm.test', lag_seconds: 0, error: null, failed_names: 0, problems: [], problem_details: [] };
    const statusOf = (more: object, active = true) =>
      nameLink({ siteDns: () => ({ active, zones: [{ ...zone, ...more }] }) }, subject, {})?.status;
    const statusWith = (details: object) =>
      statusOf({ failed_names: 1, problems: ['It is below web.vm.test'], problem_details: [details] });
    assert.equal(statusWith({ name: 'db.web.vm.test' }), 'ok');
    assert.equal(statusWith({ name: 'web.vm.test' }), 'broken');
    assert.equal(statusWith({ name: 'www.vm.test', ip: '10.9.0.2' }), 'broken');
    assert.equal(statusWith({ name: 'web.vm.test', ip: '10.8.0.2' }), 'unknown');
    assert.equal(statusOf({ error: 'No answer' }), 'broken');
    assert.deepEqual([statusOf({ failed_names: 21 }), statusOf({}, false)], ['unknown', 'unknown']);
  });
});

describe('a report about guests', () => {
  it("an agent's report on its guests is not stored if it repeats the previous report or concerns only addresses of other hosts", async (t) => {
    const { app, hv1, register, tell, stored } = await startVm(t);
    const hv2 = await register(2);
    await tell({ addresses: [LEASED] });
    const { position } = app.feed;
    await tell({ addresses: [LEASED, { ...LEASED, ip: '10.9.0.3' }], faults: [] });
    await hv2.client.hosts.reportGuests('hv2', { addresses: [LEASED] });
    assert.equal(app.feed.position, position);
    assert.deepEqual(stored().get('hv1')?.addresses, [LEASED]);
    await hv1.release(1);
    await tell({});
    assert.deepEqual(stored().get('hv1')?.addresses, []);
  });

  it(
    "a slow write of an agent's report on its guests does not hold up other changes to the same host's record",
    { timeout: 30_000 },
    async (t) => {
      const store = new MemoryStore();
      const { admin, hv1, tell } = await startVm(t, store);
      const commit = store.commit.bind(store);
      const others = async () => {
        await tell({ addresses: [LEASED] });
        await hv1.report({ problems: ['A new problem'] });
        await admin.hosts.declareDead('hv1', { force: true });
      };
      t.mock.method(store, 'commit', (events) => others().then(() => commit(events)), { times: 1 });
      await tell({ addresses: [{ ...ADDRESS, guest: 'booting' }] });
      assert.equal((await admin.hosts.get('hv1')).status, 'dead');
    },
  );

  it("only a host's 100 most recent refusals to start a VM are stored", async (t) => {
    const { tell, stored } = await startVm(t);
    for (let tens = 0; tens < 11; tens++) {
      await tell({
        refusals: Array.from({ length: 10 }, (_, n) => ({ vm_id: `v${tens}${n}`, macs: [], text: '', age: 0 })),
      });
    }
    const ids = [...stored().get('hv1')!.refusals.keys()];
    assert.deepEqual([ids.length, ids[0]], [100, 'v10']);
  });
});

describe('the declaration of a VM', () => {
  it('declaring a VM returns a warning if DHCP will not serve the VM because its host is unknown or its NIC has no MAC', async (t) => {
    const { admin, url } = await startVm(t);
    const { secret: token } = await admin.tokens.create({ name: 'user', role: 'allocator' });
    const warningsOf = async (host?: string, mac?: string) => {
      const warnings: string[] = [];
      const { vms } = new Client({ server: url, token, onWarning: (text) => warnings.push(text) });
      await vms.set('new', { host, nics: [{ name: 'eth0', networks: ['lan'], mac }] }, { dry_run: true });
      return warnings.join();
    };
    assert.match(await warningsOf('HV1.example.org', 'auto'), /Did you mean hv1/);
    assert.match(await warningsOf('hv1'), /has no MAC/);
    assert.deepEqual([await warningsOf('hv1', 'auto'), await warningsOf(undefined, 'auto')], ['', '']);
  });
});

describe('the replacement of an address', () => {
  it("replacing a VM's address returns a warning if DHCP will not serve the new address because the NIC has no MAC", async (t) => {
    const { admin, url } = await startVm(t);
    await admin.vms.set('new', { host: 'hv1', nics: [{ name: 'eth0', networks: ['lan'] }] });
    const { secret: token } = await admin.tokens.create({ name: 'user', role: 'allocator' });
    const warnings: string[] = [];
    const { vms } = new Client({ server: url, token, onWarning: (text) => warnings.push(text) });
    await vms.replaceAddresses('new', { ips: ['10.9.0.6'] });
    assert.match(warnings.join(), /DHCP will not serve this VM.*has no MAC/);
  });
});
