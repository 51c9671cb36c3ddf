import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { openNewSite } from './new-site.ts';
import { allocationsPage } from './pages/allocations.ts';
import { consolePage } from './pages/console.ts';
import { driftPage } from './pages/drift.ts';
import { overviewPage } from './pages/overview.ts';
import { palette } from './pages/palette.ts';
import { consoleSite, sampleSite } from './site.ts';

describe('the overview', () => {
  it('says what needs attention, and is about what one click selects', async () => {
    const { client, open } = await consoleSite();
    await client.networks.add({ cidr: '10.60.0.0/16', kind: 'container', name: 'overview' });
    await client.networks.add({ cidr: '10.60.0.0/29', name: 'tiny', account: 'onprem:first' });
    await client.networks.add({ cidr: '10.60.1.0/24', name: 'roomy', account: 'onprem:second' });
    const requests = Array.from({ length: 6 }, (_, index) => ({ network: 'tiny', vm_id: `tiny-${index}` }));
    await client.allocations.bulk({ requests });
    const { page, problems } = await open('');
    const { link, shows, fullest, choose } = overviewPage(page);
    await shows('Needs attention');
    await link('1 network is full').waitFor();
    await assertAccessible(page);
    await choose('Account', 'onprem:second');
    await shows('All is well');
    await shows('of 1 network');
    assert.match(page.url(), /#\/\?account=onprem%3Asecond$/);
    await client.allocations.create({ network: 'roomy', vm_id: 'watched' });
    await fullest.filter({ hasText: 'roomy' }).getByText('0.4 %').waitFor();
    assert.deepEqual(problems, []);
  });

  it('leads to a hypervisor that is out of step', async (t) => {
    const { client, page } = await openNewSite(t, '');
    await client.hosts.report('hv-ill', { bindings: [], problems: ['dnsmasq is not running'] });
    await page.reload();
    await overviewPage(page).link('1 hypervisor is offline or out of step').click();
    await page.getByText('dnsmasq is not running').waitFor();
    assert.match(page.url(), /#\/hypervisors$/);
  });

  it('leads to critical drift', async () => {
    const { client, open } = await sampleSite();
    await client.drift.summary({}); // the service compares only some seconds after a sync
    const { page } = await open('#/?account=aws:123456789012');
    await overviewPage(page).link('2 critical drifts').click();
    await driftPage(page).card('10.20.0.244').waitFor();
  });

  it('leads to the leases that expire today, and to the leak suspects', async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({ cidr: '10.140.0.0/24', account: 'onprem:leaky' });
    for (const [vm_id, ttl] of [
      ['soon', 7200],
      ['later', 900_000],
      ['stays', null],
      ['gone', null],
    ] as const)
      await client.allocations.create({ network, vm_id, ttl });
    await client.reconcile({ network, live: ['soon', 'later', 'stays'], force: true });
    for (const [count, vm] of [
      ['Expire today', 'soon'],
      ['Leak suspects', 'gone'],
    ] as const) {
      const { page } = await open('#/?account=onprem:leaky');
      const { link } = overviewPage(page);
      await link(count).click();
      const list = allocationsPage(page);
      await page.getByRole('cell', { name: vm, exact: true }).waitFor();
      await list.activeFilter('Account: onprem:leaky').waitFor();
      assert.equal(await list.rows.count(), 1);
    }
  });

  it('shows the members of a fake cluster, their lag, and the one that is down', async () => {
    const { client, open } = await sampleSite();
    const summary = { ...(await client.summary({ vms: true })), cluster_mode: true };
    const { page, problems } = await open('#/access/roles');
    const { link, shows, members } = overviewPage(page);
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
    await shows('2 serve the API');
    assert.deepEqual(await members.allTextContents(), [
      '1 leaderup to date',
      '2 follower1,200 behind',
      '3 does not respond',
    ]);
    await shows('Member 3 is not healthy');
    assert.deepEqual(problems, []);
  });
});

describe('the palette', () => {
  it('opens networks, pages, and actions by keyboard alone', async () => {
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
