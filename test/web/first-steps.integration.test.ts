import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { openNewSite } from './new-site.ts';
import { vmPage } from './pages/vm.ts';

describe('a new installation', () => {
  it('leads through a network, a hypervisor, and a VM that gets a working gateway', async (t) => {
    const { client, page, problems } = await openNewSite(t, '#/');
    const { act, form, link, nic, shows } = vmPage(page);
    const isAt = (title: string) => page.locator('[aria-current=step] h3', { hasText: title }).waitFor();
    await isAt('Add a network');
    await assertAccessible(page);
    await act('Add the first network', 'Add', { CIDR: '10.5.0.0/24' });
    await isAt('Connect a hypervisor');
    await shows(`ippool setup libvirt --bridge br0 --server ${new URL(page.url()).origin}`);
    await client.hosts.report('hv-1', { bindings: [{ networks: ['10.5.0.0/24'] }] });
    await isAt('Give a VM its address');
    await link('Add a VM').click();
    await form.dialog.getByLabel(/^Network/).selectOption({ label: '10.5.0.0/24' });
    assert.deepEqual(problems, []);
    await form.submit('Add', { ID: 'web1', Hypervisor: 'hv-1' });
    assert.match(await nic('eth0').innerText(), /10\.5\.0\.2.*Gateway\s+10\.5\.0\.1/s);
    assert.equal((await client.vms.get('web1')).hostname, 'web1');

    await link('Overview').click();
    await shows('Fullest networks');
    assert.equal(await page.locator('.first-steps').count(), 0);
  });
});
