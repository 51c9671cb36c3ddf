import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openNewSite } from './new-site.ts';
import { overviewPage } from './pages/overview.ts';

describe('the overview during a wait for hosts', () => {
  it('a new installation with --wait-for names the hosts that it has not heard, and follows their reports', async (t) => {
    const { client, page, problems } = await openNewSite(t, '', ['--wait-for', 'hv1,hv2']);
    const { problem } = overviewPage(page);
    await page.clock.install();
    await page.reload();
    await problem('until it has heard from hv1, hv2').getByText('vm-hook.sh offer').waitFor();
    assert.equal(await page.getByText('Welcome to ippool').count(), 0, 'its first call would be refused');

    await client.offer({ host: 'hv1', allocations: [], complete: true });
    await page.clock.runFor(15_000);
    await problem('until it has heard from hv2').waitFor();

    await client.offer({ host: 'hv2', allocations: [], complete: true });
    await page.clock.runFor(15_000);
    await problem('until it has heard').waitFor({ state: 'detached' });

    await client.offer({ host: 'hv3', allocations: [], complete: true });
    await page.clock.runFor(15_000);
    await problem('hv3 is not in --wait-for').waitFor();
    assert.deepEqual(problems, []);
  });
});
