// A VM keeps its address when that is excluded later, or leaves the ranges. So every way of recovery must be able to record it again.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { machineOf, nicOf, startSite } from '../../features/hypervisors/hosts/site.ts';
import { codesOf, start } from './site.ts';

const RESERVED = { code: 'address_reserved' };
const CHANGES = {
  excluded: { excluded: ['10.9.0.2-10.9.0.3'] },
  'outside the ranges': { ranges: ['10.9.0.4-10.9.0.6'] },
  'excluded and outside the ranges': { excluded: ['10.9.0.2-10.9.0.3'], ranges: ['10.9.0.4-10.9.0.6'] },
};

/** Returns the response that a VM got, and a service that has the network with these settings, but has lost the VM. */
async function loseVm(t: TestContext, settings: object) {
  const saved = await (await start(t)).allocate('web');
  const site = await start(t);
  await site.admin.networks.update('lan', settings);
  return { ...site, saved };
}
type Site = Awaited<ReturnType<typeof loseVm>>;

const RECOVERIES = {
  'an offer': ({ admin, saved }: Site) => admin.offer({ host: 'hv1', allocations: [saved] }),
  'a list': ({ send, saved }: Site) => send([saved]),
  'an import': ({ admin, saved }: Site) => admin.import({ allocations: [{ vm_id: 'web', ip: saved.ip }] }),
};

describe('an address in use that ippool would not choose', () => {
  for (const [state, settings] of Object.entries(CHANGES)) {
    for (const [way, recover] of Object.entries(RECOVERIES)) {
      it(`${way} brings back an address that is ${state}, and no other VM gets it afterward`, async (t) => {
        const site = await loseVm(t, settings);
        await recover(site);
        assert.equal((await site.allocate('web')).ip, '10.9.0.2');

        await site.admin.ip.releaseByIp('10.9.0.2', { network: 'lan' });
        await assert.rejects(site.admin.allocations.create({ network: 'lan', vm_id: 'db', ip: '10.9.0.2' }), RESERVED);
      });
    }
  }

  it('an offer does not undo the release of an excluded address', async (t) => {
    const { admin, allocate, owners } = await start(t);
    const saved = await allocate('web');
    await admin.networks.update('lan', CHANGES.excluded);
    await admin.ip.releaseByIp(saved.ip, { network: 'lan' });

    await admin.offer({ host: 'hv1', allocations: [saved] });
    assert.deepEqual(await owners(), []);
  });

  it("an exclusion opens neither the gateway, nor another VM's reservation, nor the rest of a routed network", async (t) => {
    const { admin, send } = await start(t);
    await admin.networks.reserve('lan', { range: '10.9.0.3', vm_id: 'planned', reason: 'next week' });
    await admin.networks.update('lan', { excluded: ['10.9.0.1-10.9.0.3'] });
    const routed = { ranges: ['10.8.0.100-10.8.0.199'], excluded: ['10.8.0.7'], point_to_point: true };
    await admin.networks.add({ cidr: '10.8.0.0/24', gateway: '10.8.0.1', ...routed });

    const addresses = ['10.8.0.7', '10.9.0.1', '10.9.0.3'];
    const response = await send(addresses.map((ip, index) => ({ vm_id: `vm-${index}`, ip })));
    assert.deepEqual(
      codesOf(response).sort(),
      addresses.map((ip) => `${ip} address_reserved`),
    );
  });

  it('an import with outside_ranges false, as the console sends for new VMs, is refused an excluded address', async (t) => {
    const { admin } = await loseVm(t, CHANGES.excluded);
    const request = { allocations: [{ vm_id: 'db', ip: '10.9.0.2' }], outside_ranges: false };
    await assert.rejects(admin.import(request), { code: 'import_refused' });
  });

  it("an agent recovers an excluded address, but not its host's own, and a start cannot demand one", async (t) => {
    const site = await startSite(t);
    const excluded = ['10.1.0.20-10.1.0.29'];
    await site.admin.networks.add({
      name: 'office',
      cidr: '10.1.0.0/24',
      gateway: '10.1.0.1',
      unique_mac: true,
      excluded,
    });
    const agent = await site.register(1, { identity: machineOf(1), networks: ['office'] });
    await agent.report({ addresses: ['10.1.0.22'] });
    const nicsOf = (vm: number, ip: string) => [{ ...nicOf(vm, 'office'), ips: [ip] }];

    await agent.declare(1, { reason: 'recover', nics: nicsOf(1, '10.1.0.20') });
    assert.equal((await agent.declare(1, { nics: [nicOf(1, 'office')] })).dhcp[0].ip, '10.1.0.20');

    await assert.rejects(agent.declare(2, { nics: nicsOf(2, '10.1.0.21') }), RESERVED);
    await assert.rejects(agent.declare(2, { reason: 'recover', nics: nicsOf(2, '10.1.0.22') }), {
      message: /address of a hypervisor/,
    });
  });
});
