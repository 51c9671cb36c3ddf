import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startLan } from './service.ts';
import { Hypervisor } from './site.ts';

describe('the resolvers of guests', () => {
  it('if a network has no DNS servers configured, DHCP points each guest to its own hypervisor and up to two others for DNS', async (t) => {
    const { admin, url, tokenOf } = await startLan(t);
    const hv = new Hypervisor(t, 'hv3', url, { token: await tokenOf('hv3'), ownAddresses: () => ['10.9.0.1'] });
    const resolvers = async () => {
      await hv.reconnect();
      return /dns-server,(.*)/.exec(hv.lines('options').join('\n'))?.[1];
    };
    assert.equal(await resolvers(), undefined);
    for (const number of [2, 4, 5]) {
      const addresses = ['192.0.2.1', '10.9.0.1', `10.9.0.${number}`];
      await admin.hosts.report(`hv${number}`, { bindings: [{ networks: ['lan'] }], addresses });
    }
    assert.equal(await resolvers(), '0.0.0.0,10.9.0.4,10.9.0.5');
    await admin.hosts.declareDead('hv4', { force: true });
    assert.equal(await resolvers(), '0.0.0.0,10.9.0.5,10.9.0.2');
    await admin.networks.update('lan', { dns_servers: ['192.0.2.53'] });
    assert.equal(await resolvers(), '192.0.2.53');
  });
});
