import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { REAL_LIMITS_ENV } from '../support/limit.ts';
import { openPage } from '../support/programs/chromium.ts';
import { OwnMembers } from '../support/programs/own-members.ts';
import { until } from '../support/until.ts';
import { callsOf } from './calls.ts';
import { overviewPage } from './pages/overview.ts';
import { reportsPage } from './pages/reports.ts';
import { consoleSite } from './site.ts';

describe('the overview of a cluster', () => {
  it("the console's overview shows which of three cluster members is stopped, and explains a lost quorum", async (t) => {
    const { browser } = await consoleSite();
    const cluster = await OwnMembers.prepare(3, [], REAL_LIMITS_ENV);
    t.after(() => cluster.remove());
    await cluster.startAll();
    const untilHealthy = (count: number) =>
      until(`${count} members are healthy, and one of them leads`, async () => {
        const { has_leader, members } = await cluster.status(1);
        return has_leader && members.filter(({ healthy }) => healthy).length === count;
      });
    await untilHealthy(3);
    // A site without a VM also asks for its hypervisors.
    await new Client({ server: cluster.node(1).url }).ip.allocate({ vm_id: 'first' });
    const { page } = await openPage(browser, 'about:blank');
    const calls = callsOf(page);
    await page.goto(cluster.node(1).url);
    const { link, problem, shows } = overviewPage(page);
    const { members } = reportsPage(page);
    await shows('All is well');
    await link('More in Reports').click();
    await shows('Cluster, store');
    await members.filter({ hasText: 'leader' }).waitFor();
    assert.equal(await members.count(), 3);
    await cluster.node(3).stop();
    await members.filter({ hasText: '3 does not respond' }).waitFor();
    await link('Overview').click();
    await problem('Database member 3 is unhealthy').getByText('ippool cluster status').waitFor();
    // It repeats some of them as the cluster changes.
    const paths = new Set(calls.map((call) => call.replace(/\?.*/, '')));
    assert.deepEqual([...paths].sort(), ['/audit', '/networks', '/summary', '/summary/forecast']);

    await cluster.kill(2);
    const lostQuorum = problem('Node 1 reaches only 1 of 3 nodes').getByText('Start node 2 or node 3, or repair');
    await lostQuorum.waitFor();
    await page.reload(); // the node now refuses every list
    await lostQuorum.waitFor();
    await cluster.kill(1);
    await cluster.boot(1);
    await until('the node knows that it is alone', () => cluster.node(1).stdout().includes('reaches only'));
    await page.reload();
    await page.getByRole('alert').getByText('This node reaches only 1 of 3 nodes. Start another node').waitFor();
  });
});
