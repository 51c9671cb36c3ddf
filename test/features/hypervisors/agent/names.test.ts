import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { eventually } from '../../../support/until.ts';
import { startLan } from './service.ts';
import { Hypervisor } from './site.ts';

const serves = (host: Hypervisor, ...lines: string[]) => eventually(() => assert.deepEqual(host.lines('hosts'), lines));

describe('the aliases that an agent serves', () => {
  it("an agent serves a VM's DNS aliases across restarts and outages, and drops an alias that another VM takes as its host name", async (t) => {
    const { url, admin, tokenOf } = await startLan(t);
    const host = await new Hypervisor(t, 'hv1', url, { token: await tokenOf('hv1') }).start();
    await host.boot(1);
    await admin.vms.update('vm1', { aliases: ['www', 'web2'] });
    await host.boot(1);
    await serves(host, '10.9.0.2 web1 www web2');
    await host.boot(2);
    await serves(host, '10.9.0.2 web1 www', '10.9.0.3 web2');
    await host.cutOff();
    await admin.vms.update('vm1', { aliases: ['shop'] });
    await serves(host, '10.9.0.2 web1 www', '10.9.0.3 web2');
    await host.reconnect();
    await serves(host, '10.9.0.2 web1 shop', '10.9.0.3 web2');
  });

  it("another tenant cannot take a VM's aliases or host names", async (t) => {
    const { url, admin, tokenOf } = await startLan(t);
    await admin.networks.add({ cidr: '10.9.1.0/29', name: 'acme', unique_mac: true });
    await admin.tokens.setTenant({ name: 'acme', networks: ['acme'] });
    await admin.allocations.create({ network: 'lan', hostname: 'web', aliases: ['www', 'shop'] });
    const host = await new Hypervisor(t, 'hv1', url, {
      token: await tokenOf('hv1'),
      networks: ['lan', 'acme'],
    }).start();
    await serves(host, '10.9.0.2 web www shop');
    await admin.allocations.create({ network: 'acme', ip: '10.9.1.2', hostname: 'web' });
    await admin.allocations.create({ network: 'acme', ip: '10.9.1.3', hostname: 'www', aliases: ['shop', 'own'] });
    await serves(host, '10.9.0.2 web www shop', '10.9.1.3 own');
  });
});

describe('the bridges of a host', () => {
  it("a VM's DNS name resolves on all bridges of its host whose networks have the same DNS domain, tenant, and VRF", async (t) => {
    const { url, admin, tokenOf } = await startLan(t);
    const host = new Hypervisor(t, 'hv1', url, { token: await tokenOf('hv1') });
    await admin.networks.update('lan', { domain: 'vm.test' });
    const others = [
      { name: 'same' },
      { name: 'acme' },
      { name: 'blue', vrf: 'blue' },
      { name: 'apart', domain: 'other.test' },
    ];
    for (const [index, other] of others.entries()) {
      const { name, vrf } = other;
      const { id } = await admin.networks.add({
        cidr: `10.8.${index}.0/29`,
        unique_mac: true,
        domain: 'VM.test',
        ...other,
      });
      const nics = [{ name: 'eth0', networks: [id], mac: 'auto', ips: [`10.8.${index}.2`] }];
      await admin.vms.set(name, { hostname: name, host: 'hv1', nics });
      host.settings.bindings.push({
        bridge: name,
        networks: [name],
        vrf,
        dnsmasq: `${host.settings.state_dir}-${name}`,
      });
    }
    await admin.tokens.setTenant({ name: 'acme', networks: ['acme'] });
    await host.start();
    await host.caughtUp();
    assert.equal(readdirSync(`${host.settings.state_dir}-same/dhcp`).length, 1);
    await admin.vms.update('same', { aliases: ['www'] });
    await serves(host, '10.8.0.2 same.vm.test www.vm.test');
    await host.cutOff();
    assert.deepEqual([host.lines('hosts').length, host.lines('dhcp')], [1, []]);
    await admin.networks.update('same', { domain: 'new.test' });
    await host.reconnect();
    await serves(host);
  });
});
