import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite } from './site.ts';

describe('the primary NIC', () => {
  it("a VM's primary NIC survives an export and an import", async (t) => {
    const source = await startSite(t);
    await source.run('vm', 'set', 'a', '--nic', 'eth0,network=default', '--nic', 'eth1,network=default,primary=yes');
    for (const format of ['csv', 'json']) {
      const site = await startSite(t);
      await site.import((await source.run('export', '--format', format)).stdout);
      const { nics } = await site.client.vms.get('a');
      assert.deepEqual([nics[0].primary, nics[1].primary], [undefined, true], format);
    }
  });

  it('allocate --from warns that it ignores the "primary" column, and importing the same file then sets the primary NIC', async (t) => {
    const site = await startSite(t);
    const file = 'network,ip,vm_id,nic,primary\ndefault,10.6.0.5,a,eth0,true\n';
    const { code, stderr } = await site.run('allocate', '--from', site.write(file));
    assert.equal(code, 0, stderr);
    assert.match(stderr, /primary/);
    await site.import(file);
    assert.deepEqual(await site.held('primary'), ['10.6.0.5 true']);
  });

  it('import ignores the "Primary" column of a NetBox export, and a "primary" value that is not a boolean', async (t) => {
    const site = await startSite(t);
    await site.import('IP Address,Virtual Machine,Interface,Primary\n10.6.0.5/24,a,eth0,True\n');
    assert.match(await site.import('ip,vm_id,primary\n10.6.0.6,b,db1\n'), /primary/);
    assert.deepEqual(await site.held('primary'), ['10.6.0.5', '10.6.0.6']);
  });
});
