import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { dnsNamesOf } from '../../../../src/web/vm/dns-names.ts';
import { nic, startVmSite } from './site.ts';

const NAMES = { aliases: ['www'], ptr: 'mx.example.org' };
const NONE = { aliases: undefined, ptr: undefined };
const namesIn = ({ aliases, ptr }) => ({ aliases, ptr });

describe('the aliases and the PTR name of a VM', () => {
  it("a VM's DNS aliases and PTR name survive a PUT of the VM that omits them, and are removed by null or an empty value", async () => {
    const { declare, get } = await startVmSite();
    await declare('web', [nic('eth0')], NAMES);
    assert.deepEqual(namesIn(await declare('web', [nic('eth0')], { hostname: 'other' })), NAMES);
    const nics = [nic('eth1', { networks: ['wan', 'lan6'] })];
    await declare('web', nics);
    assert.deepEqual((await get('/allocations?search=www')).body.map(namesIn), [NAMES, NAMES]);
    assert.deepEqual(namesIn(await declare('web', [...nics, nic('eth2')], { aliases: null, ptr: '' })), NONE);
  });

  it("a VM's DNS alias resolves to all the VM's addresses, except floating addresses and addresses with a host name of their own", async () => {
    const { declare, give, patch, vm } = await startVmSite();
    await patch('/networks/lan', { domain: 'vm.test' });
    await declare('web', [nic('eth0')], { hostname: 'web' });
    const further = { network: 'lan', vm_id: 'web' };
    await give({ ...further, nic: 'a', ip: '10.1.0.3' });
    await give({ ...further, nic: 'b', ip: '10.1.0.4', hostname: 'backup' });
    await give({ ...further, nic: 'vip', ip: '10.1.0.5', floating: true, aliases: ['lb'] });
    const resolve = async (name: string) => dnsNamesOf(await vm('web')).get(`${name}.vm.test`);
    assert.deepEqual(namesIn((await patch('/vms/web?dry_run=true', NAMES)).body), NAMES);
    assert.equal(await resolve('www'), undefined);
    await patch('/vms/web', NAMES);
    assert.deepEqual(await resolve('www'), ['10.1.0.2', '10.1.0.3']);
    await declare('web', [nic('eth0')], { aliases: [] });
    assert.deepEqual([await resolve('www'), await resolve('lb')], [undefined, ['10.1.0.5']]);
  });

  it('an address that is reassigned to another VM keeps its DNS aliases and PTR name only if it keeps its host name', async () => {
    const { declare, patch } = await startVmSite();
    const { nics } = await declare('mail', [nic('eth0')], { hostname: 'mail', ...NAMES });
    const handOver = async (change: object) => {
      const response = await patch(`/allocations/${nics[0]!.addresses[0]!.allocation_id}`, { ...change, force: true });
      assert.equal(response.status, 200, response.text);
      return namesIn(response.body);
    };
    assert.deepEqual(await handOver({ vm_id: 'successor' }), NAMES);
    assert.deepEqual(await handOver({ vm_id: 'web', hostname: 'web' }), NONE);
  });

  it('PUT of a VM is refused with 400 if a DNS alias or the PTR name is not a valid DNS name', async () => {
    const { put, get } = await startVmSite();
    const aliases = [['*.web'], ['a b'], ['a\n'], [''], ['a'.repeat(64)], Array(17).fill('a'), 'www'];
    for (const names of [...aliases.map((each) => ({ aliases: each })), { ptr: 'mx' }, { ptr: 'a_b.example.org' }]) {
      const { status, text } = await put('web', { nics: [nic('eth0')], ...names });
      assert.equal(status, 400);
      assert.match(text, /DNS names such as|fully qualified name/);
    }
    assert.equal((await get('/vms/web')).status, 404);
  });
});
