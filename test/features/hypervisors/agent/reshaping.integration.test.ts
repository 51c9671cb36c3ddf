import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { eventually } from '../../../support/until.ts';
import { startLan } from './service.ts';
import { Hypervisor } from './site.ts';

const IN_USE = { code: 'network_in_use', message: /hv1/ } as const;

/** A host on which `vm1` runs. @param binding how its settings name the network `lan` */
async function start(t: TestContext, binding: string) {
  const { admin, url, tokenOf } = await startLan(t);
  const hv = await new Hypervisor(t, 'hv1', url, { token: await tokenOf('hv1'), networks: [binding] }).start();
  await hv.boot(1);
  return { admin, hv };
}

describe('a network that an agent serves', () => {
  it('a network that an agent serves cannot be split, merged, or moved, and a dry run says so', async (t) => {
    const { admin } = await start(t, 'lan');
    await admin.networks.update('lan', { cidr: '10.9.0.0/25' });
    for (const { id } of await admin.networks.reservations('lan')) await admin.networks.unreserve('lan', id);
    const settings = { strategy: 'lowest', sticky_seconds: 0, unique_mac: true } as const;
    await admin.networks.add({ name: 'beside', cidr: '10.9.0.128/25', ...settings });
    for (const dry_run of [false, true]) {
      await assert.rejects(admin.networks.split('lan', { prefix_length: 26, gateway: 'first', dry_run }), IN_USE);
      await assert.rejects(admin.networks.move('lan', { vrf: 'blue', dry_run }), IN_USE);
      for (const name of ['lan', 'beside']) {
        await assert.rejects(admin.networks.merge(name, { prefix_length: 24, gateway: 'first', dry_run }), IN_USE);
      }
    }
  });

  it('after a network is resized, the agent also writes its DHCP options for the old CIDR, which dnsmasq uses until it restarts', async (t) => {
    const { admin, hv } = await start(t, 'lan');
    await admin.networks.update('lan', { cidr: '10.9.0.0/24', mtu: 1400, domain: 'vm.test' });
    await eventually(() => {
      for (const option of [/_29,option:mtu,1400/, /_29,.*,12,"web1"/]) {
        assert.match(hv.lines('options').join('\n'), option);
      }
    });
  });

  for (const binding of ['lan', '10.9.0.0/29']) {
    it(`an agent that is configured to serve the network "${binding}" continues to serve it after a resize`, async (t) => {
      const { admin, hv } = await start(t, binding);
      await admin.networks.resize('lan', { cidr: '10.9.0.0/24' });
      await eventually(() => assert.deepEqual(hv.agent.status().bindings[0]?.networks, ['10.9.0.0/24']));
      assert.equal(await hv.boot(2), '10.9.0.3');
      await hv.reconnect();
      assert.equal(await hv.boot(3), '10.9.0.4');
    });
  }
});
