import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Vm } from '../../../../src/api/schemas/vms.ts';
import { Network } from '../../../../src/core/pool/network/network.ts';
import { startSite } from '../../../support/site.ts';

async function startVms() {
  const site = await startSite();
  const { add, give, get } = site;
  await add('10.1.0.0/24', { name: 'lan' });
  await add('10.2.0.0/24', { name: 'storage' });
  await give({ network: 'lan', vm_id: 'a', hostname: 'web-10', host: 'hv-1', ip: '10.1.0.5' });
  await give({ network: 'storage', vm_id: 'a', nic: 'eth1', hostname: 'a-storage', host: 'hv-1', ip: '10.2.0.5' });
  await give({ network: 'lan', vm_id: 'b', hostname: 'Web-9', host: 'hv-2', mac: '52:54:00:00:00:0b' });
  await give({ network: 'lan', vm_id: 'mail' });
  await give({ network: 'lan', description: 'a printer' });
  const ids = async (query: string) => (await get<Vm[]>(`/vms?${query}`)).body.map(({ vm_id }) => vm_id).join(' ');
  return { ...site, ids };
}

describe('GET /api/v1/vms', () => {
  it('the VM list sorts by name and by host', async () => {
    const { ids } = await startVms();
    assert.equal(await ids('sort=name'), 'mail b a');
    assert.equal(await ids('sort=-name'), 'a b mail');
    assert.equal(await ids('sort=-host'), 'b a mail');
  });

  it('a search of the VM list by address, MAC, name, or hypervisor returns each matching VM once', async () => {
    const { ids } = await startVms();
    assert.equal(await ids('search=WEB&sort=name'), 'b a');
    for (const text of ['10.2.0.5', 'a-storage', 'hv-1']) assert.equal(await ids(`search=${text}`), 'a', text);
    assert.equal(await ids('search=52-54-00-00-00-0B'), 'b');
  });

  it('a sorted VM list continues from a cursor whose VM has been removed', async () => {
    const { get, remove, ids } = await startVms();
    const link = (await get('/vms?sort=name&limit=1')).get('Link') ?? '';
    await remove('/vms/mail');
    assert.equal(await ids(/\?([^>]+)>/.exec(link)?.[1] ?? ''), 'b');
  });

  it('when the server sorts the VM list, a VM with 20 addresses causes no more lookups than any other VM', async (t) => {
    const { give, ids } = await startVms();
    for (let n = 0; n < 20; n++) await give({ network: 'storage', vm_id: 'router', nic: `eth${n}` });
    const { mock } = t.mock.method(Network.prototype, 'ofVm');
    assert.equal(await ids('sort=name'), 'mail router b a');
    const readsOf = (id: string) => mock.calls.filter((call) => call.arguments[0] === id).length;
    assert.deepEqual([readsOf('router'), readsOf('')], [readsOf('mail'), 0]);
  });

  it("GET /vms/{id} includes a hostname field on an address only if the value differs from the VM's own host name", async () => {
    const { body } = await (await startVms()).get<Vm>('/vms/a');
    assert.deepEqual(
      body.nics.flatMap(({ addresses }) => addresses.map(({ hostname }) => hostname)),
      [undefined, 'a-storage'],
    );
  });
});
