import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openNewSite } from './new-site.ts';
import { overviewPage } from './pages/overview.ts';
import { tablePage } from './pages/table.ts';
import { assertAccessible } from '../support/programs/chromium.ts';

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
    assert.deepEqual(problems, []);
  });

  it('a user ends the wait for one host on the page of hypervisors, retires another, and ends the rest on the overview', async (t) => {
    const { client, page, problems } = await openNewSite(t, '#/hypervisors', ['--wait-for', 'hv1,hv2,hv3']);
    const { form, row, pressIn, press, visit } = tablePage(page);
    const awaited = async () => (await client.summary()).host_wait?.hosts;
    await row('hv1').getByText('Awaited').waitFor();
    await assertAccessible(page);

    await pressIn('hv1', 'Resume');
    await form.submit('Resume');
    await row('hv1').getByText('Awaited').waitFor({ state: 'detached' });
    await pressIn('hv2', 'Declare dead');
    await form.dialog.getByRole('checkbox').check();
    await form.submit('Declare dead');
    await row('hv2').waitFor({ state: 'detached' });
    assert.deepEqual(await awaited(), ['hv3']);

    await visit('#/');
    await overviewPage(page).problem('until it has heard from hv3').waitFor();
    await press('Resume');
    await form.submit('Resume');
    await overviewPage(page).problem('until it has heard').waitFor({ state: 'detached' });
    assert.equal(await awaited(), undefined);
    assert.deepEqual(problems, []);
  });
});
