import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Chains } from '../../../../src/features/hypervisors/why/chains.ts';
import { macOf, startSite } from '../hosts/site.ts';

const listed = async ({ admin }: Awaited<ReturnType<typeof startSite>>) =>
  (await admin.summary()).vm_problems.map(({ severity, code, vm_ids }) => `${severity} ${code} ${vm_ids.join()}`);

describe('the problems of VMs in the summary', () => {
  it('a large site follows the chains of suspects alone, and reuses the result for ten seconds', async (t) => {
    const site = await startSite(t);
    const { admin, app } = site;
    await admin.networks.add({ name: 'large', cidr: '10.8.0.0/16', domain: 'vm.test' });
    const allocations = Array.from({ length: 5001 }, (_, n) => ({
      network: 'large',
      vm_id: `v${n}`,
      hostname: `v${n % 5000}`,
    }));
    await admin.import({ allocations });
    const examine = t.mock.method(Chains.prototype, 'examine');
    for (let round = 0; round < 2; round++) assert.deepEqual(await listed(site), ['warning duplicate_name v0,v5000']);
    assert.equal(examine.mock.callCount(), 2);
    await admin.vms.delete('v5000');
    app.pass(10_000);
    assert.deepEqual(await listed(site), []);
  });

  it('why sees a shared name at once on a large site, even if one of the VMs has more addresses than are listed', async (t) => {
    const site = await startSite(t);
    const { admin } = site;
    await admin.networks.add({ name: 'large', cidr: '10.8.0.0/16', domain: 'vm.test' });
    const allocations = Array.from({ length: 5001 }, (_, n) => ({
      network: 'large',
      ...(n < 120 ? { vm_id: 'router', nic: `eth${n}`, hostname: 'gw' } : { vm_id: `v${n}`, hostname: `v${n}` }),
    }));
    await admin.import({ allocations });
    const codesOf = async (vm: string) => (await admin.vms.why(vm)).links.flatMap(({ code }) => code ?? []);
    assert.ok(!(await codesOf('router')).includes('duplicate_name'));

    await admin.allocations.create({ network: 'large', vm_id: 'copy', hostname: 'GW.vm.test' });
    for (const vm of ['router', 'copy']) assert.ok((await codesOf(vm)).includes('duplicate_name'), vm);
    assert.deepEqual(await listed(site), ['warning duplicate_name router']);
  });

  it("a name that the site's DNS server lacks is a warning for its VM, and a failing server is one warning for all", async (t) => {
    const zone = {
      zone: 'vm.test',
      lag_seconds: 0,
      error: null,
      failed_names: 1,
      problems: ['The name is taken. Rename it'],
      problem_details: [{ name: 'b.vm.test' }],
    };
    const site = await startSite(t, { siteDns: () => ({ active: true, zones: [zone] }) });
    await site.admin.networks.update('lan', { domain: 'vm.test' });
    for (const vm_id of ['a', 'b']) await site.admin.allocations.create({ network: 'lan', vm_id, hostname: vm_id });
    assert.deepEqual(await listed(site), ['warning dns_fault b']);
    Object.assign(zone, {
      error: 'The DNS server does not answer. Check its address',
      failed_names: 0,
      problems: [],
      problem_details: [],
    });
    assert.deepEqual(await listed(site), ['warning dns_fault a']);
  });

  it('a device that answers for most addresses, as a router with proxy ARP does, causes only notes', async (t) => {
    const site = await startSite(t);
    const hv1 = await site.register(1);
    await hv1.declare(1);
    await hv1.client.hosts.reportSightings('hv1', {});
    site.app.pass(40_000);
    const seen = [2, 3, 4, 5].map((last) => ({
      vrf: 'default',
      ip: `10.9.0.${last}`,
      mac: macOf(9),
      source: 'neighbor',
      age: 0,
    }));
    await hv1.client.hosts.reportSightings('hv1', { seen });
    assert.deepEqual(await listed(site), ['note address_conflict vm1']);
  });
});
