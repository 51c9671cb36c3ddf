import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { callsOf } from './calls.ts';
import { openNewSite } from './new-site.ts';
import { allocationsPage } from './pages/allocations.ts';
import { consolePage } from './pages/console.ts';
import { driftPage } from './pages/drift.ts';
import { overviewPage } from './pages/overview.ts';
import { palette } from './pages/palette.ts';
import { reportsPage } from './pages/reports.ts';
import { consoleSite, MARKUP, sampleSite } from './site.ts';

describe('the overview', () => {
  it("the console's overview lists what needs attention, and can be filtered with one click", async () => {
    const { client, open } = await consoleSite();
    await client.networks.add({ cidr: '10.60.0.0/16', kind: 'container', name: 'overview' });
    await client.networks.add({ cidr: '10.60.0.0/28', name: 'tiny', account: 'onprem:first' });
    await client.networks.add({ cidr: '10.60.1.0/24', name: 'roomy', account: 'onprem:second' });
    const requests = Array.from({ length: 14 }, (_, index) => ({ network: 'tiny', vm_id: `tiny-${index}` }));
    await client.allocations.bulk({ requests });
    const { page, problems } = await open('');
    const { problem, shows, fullest, choose } = overviewPage(page);
    await shows('Needs attention');
    await problem('is full: it has 14 of 14').getByText('Let it grow').waitFor();
    await assertAccessible(page);
    await choose('Account', 'onprem:second');
    await shows('All is well');
    await shows('0 VMs · 1 network');
    assert.match(page.url(), /#\/\?account=onprem%3Asecond$/);
    await client.allocations.create({ network: 'roomy', vm_id: 'watched' });
    await fullest.filter({ hasText: 'roomy' }).getByText('0.4 %').waitFor();
    assert.deepEqual(problems, []);
  });

  it("the console's overview reports a hypervisor whose agent has a problem, and links to the page that shows the problem", async (t) => {
    const { client, page } = await openNewSite(t, '');
    await client.hosts.report('hv-ill', { bindings: [], problems: ['dnsmasq is not running'] });
    await page.reload();
    await overviewPage(page).problem('1 hypervisor is out of step: hv-ill').getByRole('link').click();
    await page.getByText('dnsmasq is not running').waitFor();
    assert.match(page.url(), /#\/hypervisors$/);
  });

  it("the console's summary report shows only the count of out-of-sync hypervisors in red, and the total in the normal color", async (t) => {
    const { client, page } = await openNewSite(t, '#/api');
    await client.hosts.report('hv-well', { bindings: [] });
    await client.hosts.report('hv-ill', { bindings: [], problems: ['dnsmasq is not running'] });
    await overviewPage(page).visit('#/reports/summary');
    const tile = page.locator('.tiles > div', { hasText: 'Hypervisors' }).locator('dd');
    const colorOf = (element: Element) => element.ownerDocument.defaultView!.getComputedStyle(element).color;
    assert.equal(await tile.evaluate(colorOf), await page.locator('body').evaluate(colorOf));
    assert.notEqual(await tile.getByText('1 offline or out of step').evaluate(colorOf), await tile.evaluate(colorOf));
  });

  it("the console's overview shows the first five problems with their remedies, and collapses the rest", async (t) => {
    const { client, page, problems } = await openNewSite(t, '#/api');
    const reported = Array.from({ length: 7 }, (_, index) => `VM guest${index} has ${MARKUP}. Restart it`);
    await client.hosts.report('hv-1', { bindings: [], problems: reported });
    const { problem, visit, countImages } = overviewPage(page);
    await visit('#/');
    await problem(`guest4 has ${MARKUP}`).getByText('Restart it.').waitFor();
    assert.equal(await problem('guest5').isVisible(), false);
    await page.getByText('2 more problems').click();
    await problem('guest6').waitFor();
    assert.deepEqual([await countImages(), problems], [0, []]);
  });

  it("the console's overview warns about VMs that are assigned to a misspelled or unknown hypervisor, without fetching the VMs", async (t) => {
    const { client, page } = await openNewSite(t, '#/access/roles');
    const { id: served } = await client.networks.add({ cidr: '10.7.0.0/24', unique_mac: true });
    await client.hosts.report('hv1', { bindings: [{ networks: [served] }] });
    for (const [network, host] of [
      [served, 'HV1'],
      [served, 'hooked'],
      ['default', 'hook'],
    ] as const) {
      await client.allocations.create({ network, vm_id: `on-${host}`, host });
    }
    await client.vms.set('waiting', { host: 'other', nics: [{ name: 'eth0', networks: [served], mac: 'auto' }] });
    const calls = callsOf(page);
    const { problem, visit } = overviewPage(page);
    await visit('#/');
    await problem('1 VM is assigned to HV1').getByText('ippool vm move --from HV1 --to hv1 --force').waitFor();
    await problem('1 VM is assigned to other').getByText('set up the agent').waitFor();
    assert.equal(await problem('hook').count(), 0);
    assert.deepEqual(
      calls.filter((call) => call.startsWith('/vms')),
      [],
    );
  });

  it('"Find leaked addresses" in the console\'s command palette opens the list of possibly leaked addresses, with an explanation if there are none', async (t) => {
    const { page } = await openNewSite(t, '#/');
    const { shows, toggleFilters } = allocationsPage(page);
    await palette(page).search('leak');
    await palette(page).option('Find leaked addresses').click();
    await shows('No address seems to have leaked');
    await toggleFilters();
    const first = page.locator('.filters label').first();
    assert.equal(await first.innerText(), 'Possibly leaked');
    await page.keyboard.press('Escape');
    await first.waitFor({ state: 'hidden' });
  });

  it("after a disaster recovery, the console's overview warns if the replaced server still responds", async (t) => {
    const { client, page } = await openNewSite(t, '#/access/roles');
    const replaced_services = [{ url: 'https://hv1:8080', has_stepped_down: false }];
    const json = { ...(await client.summary({ vms: true })), replaced_services };
    await page.route(/\/api\/v1\/summary\?/, (route) => route.fulfill({ json }));
    const { problem, visit } = overviewPage(page);
    await visit('#/');
    await problem('https://hv1:8080 still answers').getByText('Run ippool doctor').waitFor();
  });

  it("the console's overview counts the critical differences from a cloud provider, and links to them on the drift page", async () => {
    const { client, open } = await sampleSite();
    await client.drift.summary({}); // the service compares only some seconds after a sync
    const { page } = await open('#/?account=aws:123456789012');
    await overviewPage(page).problem('2 critical differences in all').getByRole('link').click();
    await driftPage(page).card('10.20.0.244').waitFor();
  });

  it("the console's overview links to the leases that expire today, and to allocations whose VMs seem to be gone", async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({ cidr: '10.140.0.0/24', account: 'onprem:leaky' });
    for (const [vm_id, ttl] of [
      ['soon', 7200],
      ['later', 900_000],
      ['stays', null],
      ['gone', null],
    ] as const) {
      await client.allocations.create({ network, vm_id, ttl });
    }
    await client.reconcile({ network, live: ['soon', 'later', 'stays'], force: true });
    for (const [links, vm] of [
      [['More in Reports', 'Expire today'], 'soon'],
      [['More in Reports', /^Possibly leaked/], 'gone'],
      [['View addresses'], 'gone'],
    ] as const) {
      const { page } = await open('#/?account=onprem:leaky');
      for (const name of links) await page.getByRole('link', { name }).click();
      const list = allocationsPage(page);
      await page.getByRole('cell', { name: vm, exact: true }).waitFor();
      await list.activeFilter('Account: onprem:leaky').waitFor();
      assert.equal(await list.rows.count(), 1);
      await list.rows.getByRole('link', { name: /^10\.140\.0\.\d$/ }).click();
      await page.getByRole('heading', { name: vm, level: 1 }).waitFor();
      await page.getByText(vm === 'gone' ? /^Possibly leaked/ : 'In use').waitFor();
    }
  });

  it("the console's overview reports an unhealthy cluster member, and links to a list of all members with their lag", async () => {
    const { client, open } = await sampleSite();
    const summary = { ...(await client.summary({ vms: true })), cluster_mode: true };
    const { page, problems } = await open('#/access/roles');
    const { link, shows, problem } = overviewPage(page);
    const fake = [
      { node_id: 1, role: 'leader', responds: true, healthy: true, lag: 0 },
      { node_id: 2, role: 'follower', responds: true, healthy: true, lag: 1200 },
      { node_id: 3, role: 'follower', responds: false, healthy: false, lag: null },
    ];
    const cluster = { has_leader: true, members: fake, clients: [{}, {}] };
    await page.route('**/summary?include=cluster&vms=true', (route) =>
      route.fulfill({ json: { ...summary, cluster } }),
    );
    await link('Overview').click();
    await problem('Database member 3 is unhealthy').getByRole('link').click();
    await shows('2 serve the API');
    assert.deepEqual(await reportsPage(page).members.allTextContents(), [
      '1 leaderup to date',
      '2 follower1,200 behind',
      '3 does not respond',
    ]);
    assert.deepEqual(problems, []);
  });
});

describe('the palette', () => {
  it("the console's command palette opens networks, pages, and actions by keyboard alone", async () => {
    const { client, open } = await consoleSite();
    await client.networks.add({ cidr: '10.61.0.0/24', name: 'by-keyboard' });
    const { page, problems } = await open('');
    const { shows } = consolePage(page);
    const go = async (text: string, option: string) => {
      await palette(page).type(text);
      await palette(page).selected(option).waitFor();
      await assertAccessible(page);
      await page.keyboard.press('Enter');
    };
    await shows('Fullest networks'); // until then, nobody listens to keys
    await go('by-keyb', 'by-keyboard');
    await page.getByRole('heading', { level: 1, name: '10.61.0.0/24' }).waitFor();
    await go('overv', 'Overview');
    await shows('Fullest networks');
    await go('add a net', 'Add a network');
    await page.getByLabel('CIDR', { exact: true }).waitFor();
    assert.deepEqual(problems, []);
  });
});
