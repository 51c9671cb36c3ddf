import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checksPage } from './pages/checks.ts';
import { consoleSite, MARKUP, sampleSite } from './site.ts';

describe('the checks in Reports', () => {
  it('the tab Checks finds a new problem on request, shows HTML as plain text, and links to the affected allocation', async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({ cidr: '10.72.0.0/28' });
    const { page, problems } = await open('#/health?text=10.72.0.3');
    const { heading, shows, countImages, row, checkAgain } = checksPage(page);
    await shows('Nothing matches these filters');
    for (const vm_id of ['twin-1', 'twin-2']) {
      await client.allocations.create({ network, vm_id, hostname: `twin${MARKUP}` });
    }
    await checkAgain();
    const finding = row(MARKUP);
    await finding.waitFor();
    assert.equal(await countImages(), 0);
    await finding.getByRole('link', { name: '10.72.0.3' }).click();
    await heading('What twin-2 had').waitFor();
    assert.deepEqual(problems, []);
  });

  it('a link to Health opens the tab Checks, which leaves the verdict to the overview', async () => {
    const { page } = await (await consoleSite()).open('#/health');
    await page.getByRole('status').getByRole('link', { name: 'overview' }).waitFor();
    assert.deepEqual(await page.locator('nav [aria-current]').allInnerTexts(), ['Reports', 'Checks']);
    assert.doesNotMatch(await page.locator('body').innerText(), /Health|0 errors/);
  });

  it('the tab Checks filters findings by network attributes, and by address', async () => {
    const { client, open } = await consoleSite();
    for (const [cidr, platform] of [
      ['10.143.0.0/24', 'checked'],
      ['10.143.1.0/24', 'other'],
    ] as const) {
      const { id: network } = await client.networks.add({ cidr, platform });
      for (const vm_id of ['a', 'b']) await client.allocations.create({ network, vm_id, hostname: `on-${platform}` });
    }
    for (const query of ['platform=checked', 'within=10.143.0.0/28', 'containing=10.143.0.2']) {
      const { page } = await open(`#/health?${query}`);
      const { row } = checksPage(page);
      await row('on-checked').waitFor();
      assert.equal(await row('on-other').count(), 0, query);
    }
  });

  it('the tab Checks groups findings by rule, and keeps groups of minor findings collapsed until they are opened', async () => {
    const { page, problems } = await (await sampleSite()).open('#/health');
    const { group } = checksPage(page);
    await group('Networks that are nearly full').getByText('2 findings').waitFor();
    await group('Networks that are nearly full').getByRole('link', { name: '10.40.0.0/26' }).waitFor();
    const overlaps = group('Networks that overlap across VRFs');
    assert.equal(await overlaps.getByRole('row').count(), 0);
    await overlaps.locator('summary').press('Enter');
    await overlaps.getByRole('row').first().waitFor();
    assert.doesNotMatch((await page.locator('.rule summary').allInnerTexts()).join(), /_/);
    assert.deepEqual(problems, []);
  });

  it('the tab Recommendations dismisses a recommendation with a reason', async () => {
    const { client, open } = await sampleSite();
    const { page, problems } = await open('#/health/recommendations?kind=resize');
    const { row, dismiss } = checksPage(page);
    await dismiss('10.40.0.0/26', 'the office is closing');
    await row('10.40.0.0/26').waitFor({ state: 'detached' });
    const { rows } = await client.auditPage({ action: 'recommendation_dismissed' });
    assert.equal(rows[0]?.details.reason, 'the office is closing');
    assert.deepEqual(problems, []);
  });
});
