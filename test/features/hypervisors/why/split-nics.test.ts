import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { macOf, startSite } from '../hosts/site.ts';

/** Gives `web` an address in each network, with the MAC of that number. */
async function start(t: TestContext, macs: Readonly<Record<string, number>>, nic?: string) {
  const { admin } = await startSite(t);
  await admin.networks.update('lan', { vlan: 10 });
  await admin.networks.add({ name: 'lan6', cidr: 'fd00:1::/64' });
  await admin.networks.add({ name: 'storage6', cidr: 'fd00:2::/64', vlan: 20 });
  await admin.networks.add({ name: 'wan', cidr: '10.2.0.0/24' });
  for (const [network, mac] of Object.entries(macs)) {
    await admin.allocations.create({ network, vm_id: 'web', mac: macOf(mac), ...(nic && { nic }) });
  }
  return { admin, problems: (await admin.summary()).vm_problems };
}

describe('a NIC whose addresses have different MACs', () => {
  for (const nic of [undefined, 'eth0']) {
    it(`status and why name ${nic ?? 'an unnamed NIC'} if its IPv4 and IPv6 addresses have different MACs`, async (t) => {
      const { admin, problems } = await start(t, { lan: 1, lan6: 2 }, nic);
      assert.deepEqual(
        problems.map(({ severity, vm_ids }) => [severity, vm_ids]),
        [['warning', ['web']]],
      );
      assert.match(problems[0]?.problem ?? '', /has two MACs: 10.9.0.2 has \S+:01, and fd00:1::\w+ has \S+:02/);
      assert.match(problems[0]?.remedy ?? '', /ippool allocation edit 10.9.0.2 --mac \S+:02/);
      assert.match(JSON.stringify(await admin.vms.why('web')), /has two MACs/);
    });
  }

  for (const [what, macs] of [
    ['a whole dual-stack NIC', { lan: 1, lan6: 1 }],
    ['two NICs with IPv4', { lan: 1, wan: 2 }],
    ['a dual-stack NIC and a second NIC', { lan: 1, lan6: 1, wan: 2 }],
    ['two NICs on different VLANs', { lan: 1, storage6: 2 }],
  ] as const) {
    it(`a VM with ${what} raises no alarm`, async (t) => {
      assert.deepEqual((await start(t, macs)).problems, []);
    });
  }
});
