import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite } from './site.ts';

const SHEET = `VM,Interface,IP Address,MAC Address
wiki,LAN,10.6.0.50,52:54:00:00:01:50
wiki,Backup,10.6.0.51,52:54:00:00:01:51
mail,eth1,10.6.0.52,52:54:00:00:01:52
chat,ens18,10.6.0.53,52:54:00:00:01:53`;

describe('a NIC that an import has named', () => {
  it("a call without a NIC name gets the VM's first imported NIC, unless that is eth1, and a second import changes nothing", async (t) => {
    const site = await startSite(t);
    await site.import(SHEET);
    const start = async (vm_id: string) => (await site.client.ip.allocate({ vm_id, host: 'hv1' })).ip;
    assert.deepEqual(
      [await start('wiki'), await start('wiki'), await start('mail')],
      ['10.6.0.50', '10.6.0.50', '10.6.0.2'],
    );

    const before = await site.held('nic', 'mac');
    assert.match(await site.import(SHEET), /4 already there/);
    assert.deepEqual(await site.held('nic', 'mac'), before);
  });

  it('a later import that calls the NICs something else finds them by their MACs, with or without an address', async (t) => {
    const site = await startSite(t);
    await site.import(SHEET);
    const before = await site.held('nic', 'mac');
    await site.import(SHEET.replace('LAN', 'eth0').replace('ens18', 'net0'));
    await site.import('network,vm_id,nic,mac\ndefault,mail,ens19,52:54:00:00:01:52');
    assert.deepEqual(await site.held('nic', 'mac'), before);
  });

  it('"vm set --network default --mac auto" leaves an imported VM its address and its MAC', async (t) => {
    const site = await startSite(t);
    await site.import(SHEET);
    const before = await site.held('vm_id', 'mac');
    assert.equal((await site.run('vm', 'set', 'chat', '--network', 'default', '--mac', 'auto')).code, 0);
    assert.deepEqual(await site.held('vm_id', 'mac'), before);
  });

  it("a NIC that a program has named does not become the unnamed NIC through ippool's own export", async (t) => {
    const site = await startSite(t);
    await site.client.allocations.create({ network: 'default', vm_id: 'db', nic: 'storage', ip: '10.6.0.9' });
    const exports = [await site.run('export', '--format', 'csv'), await site.run('list', '--json')];
    for (const { stdout } of exports) {
      await site.clear();
      await site.import(stdout);
      assert.notEqual((await site.client.ip.allocate({ vm_id: 'db' })).ip, '10.6.0.9');
    }
  });
});
