import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { startWithCloud } from './cloud.ts';
import { driftPage } from './pages/drift.ts';
import { networkPage } from './pages/network.ts';
import { networksPage } from './pages/networks.ts';
import { plansPage } from './pages/plans.ts';
import { proposalsPage } from './pages/proposals.ts';
import { sync } from './sample-discovery.ts';

describe('a realized network', () => {
  it('the console previews and creates a network together with its cloud subnet, and proposes deleting the subnet along with the network', async (t) => {
    const { client, page, problems } = await startWithCloud(t, 'none');
    const { visit, form, askForSubnet, link } = networksPage(page);
    await visit('#/networks?add=1');
    await askForSubnet('cloud');
    await form.send('Preview', { CIDR: '10.1.1.0/24', Account: 'onprem:fake-1' });
    await form.says('It needs no approval');
    await assertAccessible(page);
    await form.send('Preview', { CIDR: '10.1.2.0/24' }); // the dry run was of another request
    await form.says('(10.1.2.0/24) of net-1-1');
    await assert.rejects(client.networks.get('10.1.2.0/24'), { code: 'network_not_found' });
    await form.submit('Propose');
    await link('10.1.2.0/24').click();
    const { realization, press } = networkPage(page);
    await realization.getByText('realized').waitFor();
    await realization
      .getByText((await client.networks.get('10.1.2.0/24')).realization?.subnet ?? assert.fail())
      .waitFor();
    await assertAccessible(page);
    await press('Delete');
    await form.says('DeleteSubnet');
    await form.submit('Propose');
    await proposalsPage(page).becomes('done');
    assert.deepEqual(problems, []);
  });

  it("the console shows why the creation of a network's cloud subnet was rejected, and lets the user try again or give up", async (t) => {
    const { client, page, problems } = await startWithCloud(t, 'one');
    const { id } = await client.networks.add({ cidr: '10.1.3.0/24' });
    const { visit, press, act, form, realization, shows } = networkPage(page);
    await visit(`#/networks/${id}`);
    await press('Create at a provider');
    await form.dialog.getByLabel('Provider').selectOption('cloud');
    await form.send('Preview');
    await form.submit('Propose');
    await realization.getByText('is to be created').waitFor();
    await client.proposals.reject((await client.networks.get(id)).realization?.proposal ?? '', 'too large');
    await shows('too large');
    await press('Try again');
    await form.send('Preview');
    await form.submit('Propose');
    await realization.getByText('is to be created').waitFor();
    await act('Detach the subnet', 'Detach');
    await realization.waitFor({ state: 'detached' });
    assert.deepEqual(problems, []);
  });

  it('the console proposes changes to cloud subnets when the user allocates a network, applies a plan, or fixes drift', async (t) => {
    const { client, page, problems } = await startWithCloud(t, 'one');
    const { visit, press, form, askForSubnet } = networksPage(page);
    await visit('#/networks');
    await press('Carve from 10.1.0.0/21');
    await askForSubnet('cloud');
    await form.send('Preview');
    await form.submit('Propose');
    const requirements = [{ purpose: 'vms', prefix_length: 24, count: 2, realize: true, provider: 'cloud' }];
    await visit(`#/plans/${(await client.plans.create({ container: '10.1.0.0/21', requirements })).id}`);
    await plansPage(page).press('Apply');
    await form.send('Apply');
    await form.says('Dry run: 2 proposals');
    await form.submit('Propose');
    await client.networks.add({ cidr: '10.1.7.0/24', account: 'onprem:fake-1', region: 'region-1' });
    await sync(client, 'cloud');
    await visit('#/drift');
    await driftPage(page).pressIn('10.1.7.0/24', 'Create there');
    await form.submit('Propose');
    assert.equal((await client.proposals.page({ status: 'pending', kind: 'create_subnet' })).rows.length, 4);
    await client.providers.set({ name: 'cloud', type: 'fake', settings: { subnets: '2' }, interval_seconds: 0 });
    await client.proposals.setPolicy({ name: 'strays', provider: 'cloud', may_delete: ['subnet-1-1-2'] });
    await sync(client, 'cloud');
    await driftPage(page).pressIn('10.1.0.32/27', 'Delete there');
    await form.says('DeleteSubnet');
    await form.submit('Propose');
    await driftPage(page).card('10.1.0.32/27').getByText('is open for it').waitFor();
    assert.deepEqual(problems, []);
  });
});
