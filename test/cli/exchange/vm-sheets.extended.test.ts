import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite } from './site.ts';

describe('a sheet of VMs', () => {
  it("importing a sheet of VMs sets each VM's hypervisor, and uses its name as the host name", async (t) => {
    const site = await startSite(t);
    await site.import('VM Name,IP,Hypervisor\nweb_1,10.6.0.10,hv1\n101,10.6.0.11,hv2\n,10.6.0.12,hv2');
    await site.import('VM,IP,Host\ndb1,10.6.0.13,hv3\ndb2,10.6.0.14,db2.example.com\ndb3,10.6.0.18,old rack');
    await site.import('VM,IP,FQDN,Node\nmail,10.6.0.15,mx,pve1\nwiki,10.6.0.16,,pve1');
    await site.import('vm_id,ip\nbare,10.6.0.17');
    assert.deepEqual(await site.held('vm_id', 'hostname', 'host'), [
      '10.6.0.10 web_1 web-1 hv1',
      '10.6.0.11 101 hv2',
      '10.6.0.12',
      '10.6.0.13 db1 db1 hv3',
      '10.6.0.14 db2 db2',
      '10.6.0.15 mail mx pve1',
      '10.6.0.16 wiki wiki pve1',
      '10.6.0.17 bare',
      '10.6.0.18 db3 db3',
    ]);
  });

  it("importing a row for a VM that already exists adds the row's label, but does not overwrite the VM's hypervisor or host name", async (t) => {
    const site = await startSite(t);
    await site.client.vms.set('web', {
      host: 'hv2',
      hostname: 'shop',
      nics: [{ name: 'eth0', networks: ['default'] }],
    });
    const output = await site.import('VM,IP,Hypervisor,Owner\nweb,10.6.0.2,hv1,ops', '--map', 'Owner=label:owner');
    assert.match(output, /line 2: without its hypervisor: web is on hv2/);
    const [{ host, hostname, labels }] = JSON.parse((await site.run('list', '--json')).stdout);
    assert.deepEqual([host, hostname, labels], ['hv2', 'shop', { 'ippool/nic': '0', owner: 'ops' }]);
  });

  it('import can turn any column into a label', async (t) => {
    const site = await startSite(t);
    const sheet = 'IP,Owner,Cost center,Labels\n10.6.0.10,"web, a=b\\",7,tier=1\n10.6.0.11,,,';
    for (const field of ['label:', 'label:a b', 'label:ippool/nic']) {
      assert.match((await site.tryImport(sheet, '--map', `Owner=${field}`)).stderr, /^ippool: --map .* label/);
    }
    await site.import(sheet, '--map', 'Owner=label:owner', '--map', 'Cost center=Label:CC');
    const [first, second] = JSON.parse((await site.run('list', '--json')).stdout);
    assert.deepEqual([first.labels, second.labels], [{ tier: '1', owner: 'web, a=b\\', CC: '7' }, undefined]);
    await site.import('cidr,name,Team\n10.7.0.0/24,lab,qa', '--map', 'Team=label:team');
    assert.deepEqual((await site.client.networks.get('lab')).labels, { team: 'qa' });
  });

  it('import reports all addresses outside the existing networks in one message, and creates their networks only with --add-network', async (t) => {
    const site = await startSite(t);
    await site.client.networks.add({ cidr: '10.9.0.0/25' });
    const rows = 'Gateway\n10.7.0.10,10.7.0.254\n10.7.0.11,\n10.8.1.5/23,\n10.9.0.200,\nfd00::5,';
    const missing = '10.7.0.0/24,10.8.0.0/23,10.9.0.128/25,fd00::/64';
    for (const [heading, expected] of Object.entries({ IP: 1, 'IP Address': 0 })) {
      const { code, stdout, stderr } = await site.tryImport(`${heading},${rows}`);
      assert.equal(code, expected);
      assert.equal((stdout + stderr).match(/not in any network/g)?.length, 1);
      assert.match(stderr, new RegExp(`no network for 5 addresses .* --add-network ${missing}\n`));
    }
    assert.equal(JSON.parse((await site.tryImport(`IP,${rows}`, '--json')).stdout).refused.length, 5);
    for (const wrong of ['10.7.0.1', '10.70.0.0/24']) {
      assert.match((await site.tryImport(`IP,${rows}`, '--add-network', wrong)).stderr, /--add-network must/);
    }
    assert.deepEqual(await site.added(), ['10.9.0.0/25']);

    assert.match(await site.import(`IP,${rows}`, '--add-network', missing), /Imported 4 networks and 5 allocations/);
    assert.equal((await site.client.networks.get('10.7.0.0/24')).gateway, '10.7.0.254');
    await site.import('ip,vrf\n10.7.0.10,lab', '--add-network', '10.7.0.0/24');
    assert.ok((await site.added('vrf')).includes('10.7.0.0/24 lab'));
  });
});
