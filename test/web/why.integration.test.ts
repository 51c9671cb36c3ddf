import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Hypervisor, macOf, withoutProcess } from '../features/hypervisors/agent/site.ts';
import { assertAccessible } from '../support/programs/chromium.ts';
import { consoleSite, MARKUP } from './site.ts';

describe("the diagnosis on a VM's page", () => {
  it("the diagnosis on a VM's console page names the first cause of a network failure, and updates when that cause changes", async (t) => {
    const { client, open, server } = await consoleSite();
    await client.networks.add({ name: 'lan', cidr: '10.183.0.0/28', unique_mac: true });
    const hv1 = await new Hypervisor(t, 'hv1', server.url, { dnsmasqOf: withoutProcess }).start();
    const nics = [{ name: 'eth0', networks: ['lan'], mac: macOf(1) }];
    await client.vms.set('vm1', { hostname: 'web1', host: 'hvl', nics });
    const { page, problems } = await open('#/vms/vm1');
    const shows = (text: string) => page.locator('.why').getByText(text).waitFor();
    await shows('No agent has registered as hvl.');
    await shows('Did you mean hv1?');
    assert.equal(await page.locator('.why li:visible').count(), 0, 'the other checks are folded');
    assert.equal(await page.locator('.vm h2').first().innerText(), 'Diagnosis');

    await client.vms.set('vm1', { host: 'hv1', force: true, nics });
    await shows('No problem found.');
    hv1.agent.guests.refused(hv1.vm(1), MARKUP);
    await page.locator('.why-verdict[data-status=broken]', { hasText: 'refused' }).waitFor();
    await shows(MARKUP);
    await assertAccessible(page);

    await hv1.boot(1);
    await shows('No problem found.');
    await page.locator('.why summary').click();
    await shows('The VM is running');
    await shows('Latest refused start');
    assert.deepEqual(problems, []);

    await client.vms.delete('vm1');
    await page.getByText('No VM with this ID has an address').waitFor();
    await shows('vm1 has no address: ');
  });
});
