import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startLan } from './service.ts';
import { eventually, Hypervisor } from './site.ts';

const serves = (host: Hypervisor, ...lines: string[]) => eventually(() => assert.deepEqual(host.lines('hosts'), lines));

describe('the aliases that an agent serves', () => {
  it('survive a start, give way to a VM that starts, and catch up after an outage', async (t) => {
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

  it('cannot be taken by another tenant, and neither can its host names', async (t) => {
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
