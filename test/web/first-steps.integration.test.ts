import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { openNewSite } from './new-site.ts';
import { consolePage } from './pages/console.ts';

describe('a new installation', () => {
  it('leads through a network, a hypervisor, and a VM that gets a working gateway', async (t) => {
    const { client, page, problems } = await openNewSite(t, '#/');
    const { act, press, shows } = consolePage(page);
    const isAt = (title: string) => page.locator('[aria-current=step] h3', { hasText: title }).waitFor();
    await isAt('Add a network');
    await assertAccessible(page);
    await act('Add the first network', 'Add', { CIDR: '10.5.0.0/24' });
    await isAt('Connect a hypervisor');
    await shows(`ippool setup libvirt --bridge br0 --server ${new URL(page.url()).origin}`);
    await client.hosts.report('hv-1', { bindings: [{ networks: ['10.5.0.0/24'] }] });
    await isAt('Give a VM its address');
    await page.getByLabel('VM name').fill('web1');
    await press('Get its address');
    await shows('web1 has 10.5.0.2, with the gateway 10.5.0.1.');
    assert.equal((await client.vms.get('web1')).hostname, 'web1');
    await page.locator('.first-steps .done').nth(2).waitFor();

    await page.reload();
    await shows('Fullest networks');
    assert.equal(await page.locator('.first-steps').count(), 0);
    assert.deepEqual(problems, []);
  });
});
