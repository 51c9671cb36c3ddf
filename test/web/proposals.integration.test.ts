import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible, openPage } from '../support/programs/chromium.ts';
import { until } from '../support/until.ts';
import { addCloud, proposeTags, startWithCloud, SUBNET } from './cloud.ts';
import { discoveryPage } from './pages/discovery.ts';
import { driftPage } from './pages/drift.ts';
import { loginPage } from './pages/login.ts';
import { overviewPage } from './pages/overview.ts';
import { palette } from './pages/palette.ts';
import { proposalsPage } from './pages/proposals.ts';
import { startWithPeople } from './people.ts';
import { sync } from './sample-discovery.ts';
import { consoleSite, MARKUP } from './site.ts';

describe('a proposal', () => {
  it("a change to a cloud subnet's tags that is proposed on the console's drift page is made after two other users approve it", async (t) => {
    const roles = { alice: ['operator', 'approver'], bob: ['approver'], carol: ['approver'] };
    const { url, admin } = await startWithPeople(t, roles);
    await addCloud(admin);
    await admin.proposals.setPolicy({ name: 'all', approvals: 'none' });
    const { id } = await proposeTags(admin, { team: 'old' });
    await until('the subnet has its tag', async () => (await admin.proposals.get(id)).status === 'done');
    await sync(admin, 'cloud');
    await admin.proposals.setPolicy({ name: 'all', approvals: 'two' });
    await admin.networks.update(SUBNET, { labels: { team: 'web' } });
    const signIn = async (name: string) => {
      const { page } = await openPage((await consoleSite()).browser, url);
      await loginPage(page).signInAs(name);
      return page;
    };

    const alice = await signIn('alice');
    const drift = driftPage(alice);
    await drift.visit('#/drift');
    await drift.pressIn(SUBNET, 'Tag there');
    await drift.form.says('It needs 2 approvals');
    assert.deepEqual((await admin.proposals.page({ status: 'pending' })).rows, []);
    await assertAccessible(alice);
    await drift.form.submit('Propose', { Reason: 'for the bill' });
    await drift.card(SUBNET).getByRole('link', { name: /^prop/ }).click();
    const own = proposalsPage(alice);
    await own.becomes('pending');
    assert.deepEqual(await own.actions.allTextContents(), ['Withdraw', 'Reject', 'Comment']);

    const bob = driftPage(await signIn('bob'));
    await bob.visit('#/drift');
    await bob.pressIn(SUBNET, 'Approve');
    await bob.form.says('Proposed by oidc:alice: for the bill');
    await bob.form.says('One more person must approve it');
    await bob.form.submit('Approve');
    await own.heading('Approvals: 1 of 2').waitFor();
    await bob.pressIn(SUBNET, 'Approve');
    await bob.form.says('You have already approved it');
    assert.equal(await bob.form.button('Approve').isDisabled(), true);
    assert.equal(await own.sent.count(), 0);

    const carol = await signIn('carol');
    await overviewPage(carol).problem('1 proposal waits for approval').getByRole('link').click();
    const last = proposalsPage(carol);
    await last.row('1 of 2').getByRole('link').click();
    await last.press('Approve');
    await last.form.says('With your approval, it is carried out');
    await assertAccessible(carol);
    await last.form.submit('Approve');
    await own.becomes('done');
    assert.match((await own.approvers.allInnerTexts()).join(), /^oidc:bob.*,oidc:carol/);
    const [{ sent } = assert.fail()] = (await admin.proposals.page()).rows;
    await own.sent.getByText(sent[0]?.provider_request_id ?? assert.fail()).waitFor();
    await assertAccessible(alice);
  });

  it('the console rejects, withdraws, lists, and exports proposals, and shows their markup as text', async (t) => {
    const { client, page, problems } = await startWithCloud(t, 'one');
    const { visit, act, becomes, comments, shows, actions, countImages, rows, row, csv } = proposalsPage(page);
    for (const [action, status] of [
      ['Reject', 'rejected'],
      ['Withdraw', 'withdrawn'],
    ] as const) {
      await visit(`#/proposals/${(await proposeTags(client, { note: MARKUP })).id}`);
      await becomes('pending');
      await act('Comment', 'Comment', { Text: MARKUP });
      await comments.getByText(MARKUP).waitFor();
      await act(action, action, { Reason: `not ${MARKUP}` });
      await becomes(status);
      await shows(`not ${MARKUP}`);
      assert.deepEqual([await actions.allInnerTexts(), await countImages()], [['Comment'], 0]);
    }
    await visit(`#/proposals?status=rejected&containing=10.1.0.9`);
    await row('rejected').waitFor();
    assert.deepEqual([await rows.count(), await countImages()], [1, 0]);
    assert.match(
      await csv(),
      /^id,status,.*\r\n[\w-]+,rejected,.*,tag_subnet,cloud,onprem:fake-1,region-1,10\.1\.0\.0\/27,.*\r\n$/,
    );
    await palette(page).search('approve');
    await palette(page).option('Approve a proposal').click();
    await shows('Nothing matches these filters');
    assert.deepEqual(problems, []);
  });

  it('the console shows a proposal as waiting while changes to its cloud provider are frozen, and can retry a proposal that has failed', async (t) => {
    const { client, page, problems } = await startWithCloud(t, 'none');
    const providers = discoveryPage(page);
    await providers.visit('#/discovery');
    await providers.actOn('cloud', 'Freeze', 'Freeze', { Reason: MARKUP });
    await providers.shows(`has frozen cloud: ${MARKUP}`);
    await assertAccessible(page);
    const proposal = await proposeTags(client, { team: 'web' });
    const { visit, shows, becomes, press, form } = proposalsPage(page);
    await visit(`#/proposals/${proposal.id}`);
    await shows(/It waits\. The provider cloud is frozen/);
    await client.providers.set({ name: 'cloud', type: 'fake', settings: { subnets: '2' }, interval_seconds: 0 });
    await sync(client, 'cloud');
    await visit('#/discovery');
    await providers.actOn('cloud', 'Unfreeze');
    await visit(`#/proposals/${proposal.id}`);
    await becomes('failed');
    await shows((await client.proposals.get(proposal.id)).ended?.reason ?? assert.fail());
    await press('Retry');
    await form.says('It needs no approval');
    await form.submit('Propose');
    await becomes('done');
    await shows(`Retry of ${proposal.id}`);
    assert.deepEqual(problems, []);
  });
});
