import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { startSite } from './site.ts';

const UUID = 'abcdef00-0000-4000-8000-000000000001';
const MAC = '52:54:00:00:00:01';

/** The agent of `hv2` serves the network. */
async function start(t: TestContext) {
  const site = await startSite(t);
  const { networks, hosts } = site.client;
  await networks.update('default', { unique_mac: true });
  await hosts.report('hv2', { bindings: [{ networks: ['default'] }] });
  const nics = [{ mac: MAC, networks: ['default'] }];
  const boot = async () => (await hosts.declareVm('hv2', UUID, { reason: 'start', nics })).dhcp[0]?.ip;
  return { ...site, boot, status: async () => (await site.run('status')).stdout };
}

describe('a sheet for a site with agents', () => {
  it('a VM imported from a spreadsheet of host names, IPs, and MACs boots with the imported IP, and a second import adds no duplicate', async (t) => {
    const site = await start(t);
    const sheet = `Hostname,IP,MAC\nweb1,10.6.0.50,${MAC}`;
    await site.import(sheet);
    assert.equal(await site.boot(), '10.6.0.50');
    await site.import(sheet);
    assert.deepEqual(await site.held('vm_id', 'host'), ['10.6.0.50 web1 hv2']);
  });

  for (const host of ['HV2', 'hv2.example.com']) {
    it(`if a VM was imported with the unknown hypervisor "${host}", ippool status suggests a command that lets the VM start`, async (t) => {
      const site = await start(t);
      await site.client.import({ allocations: [{ vm_id: 'web1', ip: '10.6.0.50', mac: MAC, host }] });
      const [, command = ''] = /no agent has registered.*\n +→ ippool (.*)/.exec(await site.status()) ?? [];
      assert.equal(command, `vm move --from ${host} --to hv2 --force`);
      assert.equal((await site.run(...command.split(' '))).code, 0);
      assert.match(await site.status(), /Nothing needs attention/);
      assert.equal(await site.boot(), '10.6.0.50');
    });
  }

  it("status reports that an imported VM's host is unknown only if agents serve the VM's network", async (t) => {
    const site = await start(t);
    await site.client.networks.add({ cidr: '10.7.0.0/24' });
    await site.import(`VM,IP,MAC,Hypervisor\nweb1,10.7.0.50,${MAC},hv3`);
    assert.match(await site.status(), /Nothing needs attention/);
    await site.import(`VM,IP,MAC,Hypervisor\nweb2,10.6.0.50,52:54:00:00:00:02,hv3`);
    assert.match(await site.status(), /→ ippool vm list --host hv3\n/);
  });
});
