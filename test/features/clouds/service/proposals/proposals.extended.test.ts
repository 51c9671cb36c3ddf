import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Event } from '../../../../../src/api/schemas/events.ts';
import type { AuditEntry } from '../../../../../src/api/schemas/history.ts';
import type { Proposal, Proposed } from '../../../../../src/api/schemas/proposals.ts';
import type { Summary } from '../../../../../src/api/schemas/summary.ts';
import { NOW } from '../../../../support/app.ts';
import { assertError } from '../../../../support/error-response.ts';
import { AMS, subnet } from '../discovery/lab.ts';
import { keyOf, startReviewSite } from './site.ts';

const DAY_MS = 86_400_000;
const tagging = { kind: 'tag_subnet', observation: keyOf('s1'), tags: { team: 'web', env: 'lab' } };
const deletion = { kind: 'delete_subnet', observation: keyOf('s1'), dry_run: false };

describe('proposing', () => {
  it('a request to propose a cloud change is a dry run by default, which describes the change and lists the cloud API calls', async () => {
    const { operator, ok, proposalTable } = await startReviewSite();
    const { dry_run, proposal } = await ok<Proposed>(operator, 'post /proposals', { ...tagging, untags: ['old'] });
    assert.deepEqual([dry_run, proposal.id, proposal.required, proposalTable.all.size], [true, '', 1, 0]);
    assert.equal(
      proposal.description,
      'Set the tags team=web, env=lab and remove the tag old on the subnet s1 (10.0.1.0/24) in onprem:ams, through the provider lab',
    );
    assert.deepEqual(
      proposal.calls.map(({ operation }) => operation),
      ['AddTags', 'RemoveTags'],
    );
  });

  it('proposing the same cloud change again returns the open proposal, and a contradicting change is refused', async () => {
    const { operator, send, ok, setPolicy } = await startReviewSite();
    await setPolicy({ name: 'old', provider: 'lab', may_delete: ['s1'] });
    const post = (tags: object) => send<Proposed>(operator, 'post /proposals', { ...tagging, tags, dry_run: false });
    const first = await post({ team: 'web', env: 'lab' });
    const again = await post({ env: 'lab', team: 'web' });
    assert.deepEqual([first.status, again.status, again.body.proposal.id], [201, 200, first.body.proposal.id]);
    assertError(await post({ team: 'db' }), 409, 'proposal_conflict');
    assertError(await send(operator, 'post /proposals', deletion), 409, 'proposal_conflict');
    await ok(operator, `post /proposals/${first.body.proposal.id}/withdraw`);
    assert.equal((await send(operator, 'post /proposals', deletion)).status, 201);
  });

  it("a proposed tag change is rejected if it touches ippool's ownership tag or has text that could mislead an approver", async () => {
    const { operator, send, proposalTable } = await startReviewSite();
    const mistakes = [
      { mark: 'ours' },
      { cidr: '10.0.1.0/32' },
      { tags: { ippool: 'ours' } },
      { tags: { IPPool: 'ours' } },
      { untags: ['ippool'] },
      { untags: ['team'] },
      { tags: {} },
      { tags: { 'a\nb': 'c' } },
      { tags: { a: '\u202eb' } },
      { reason: '\u001b[2J' },
      { kind: 'delete_subnet' },
      { kind: 'create_subnet' },
    ];
    for (const mistake of mistakes) {
      const response = await send(operator, 'post /proposals', { ...tagging, dry_run: false, ...mistake });
      assert.equal(response.status, 400, `${JSON.stringify(mistake)}: ${response.text}`);
    }
    assert.equal(proposalTable.all.size, 0);
  });

  it('a proposal to delete a cloud subnet is refused if a network uses the subnet, or if ippool did not create it and no policy allows the deletion', async () => {
    const { operator, send, ok, setPolicy, proposalTable } = await startReviewSite();
    const remove = (id: string) => send<Proposed>(operator, 'post /proposals', { ...deletion, observation: keyOf(id) });
    assertError(await remove('s1'), 409, 'proposal_conflict');
    await setPolicy({ name: 'old', provider: 'lab', may_delete: ['s1'] });
    assert.match((await remove('s1')).body.proposal.description, /which ippool has not created/);

    const ours = { provider: 'lab', ...AMS, subnet: 's2', mark: 'm', at: NOW, actor: 'test', request_id: 'r' };
    proposalTable.apply({ type: 'subnet_marked', ...ours, created_by: 'prop-1' });
    const { proposal } = (await remove('s2')).body;
    assert.equal(proposal.action.mark, 'm');
    await ok(operator, `post /proposals/${proposal.id}/withdraw`);
    proposalTable.apply({ type: 'realization_set', ...ours, block: 'default', phase: 'realized', reserved: [] });
    assert.match((await remove('s2')).text, /proposal_conflict/);
  });

  it('if a cloud subnet has several CIDRs, its largest IPv4 CIDR decides whether an approval policy with a size limit applies', async () => {
    const { operator, admin, ok, fake, syncs, setPolicy } = await startReviewSite();
    fake.put(AMS, subnet(1, { cidrs: ['10.0.1.0/28', '10.8.0.0/20', 'fd00::/64'] }));
    await ok(admin, 'post /providers/lab/sync');
    await syncs.idle();
    await setPolicy({ name: 'small', max_size: 256, approvals: 'none' });
    const { proposal } = await ok<Proposed>(operator, 'post /proposals', tagging);
    assert.deepEqual([proposal.action.cidr, proposal.required], ['10.8.0.0/20', 1]);
  });
});

describe('a proposal', () => {
  it('an approved proposal becomes pending again when a new policy requires more approvals, and stays pending if that policy is deleted', async () => {
    const { admin, propose, approve, setPolicy, ok, show, work } = await startReviewSite();
    const id = await propose();
    await approve(admin, id);
    await setPolicy({ name: 'careful', approvals: 'two' });
    await ok(admin, 'delete /policies/careful');
    await setPolicy({ name: 'unseen', approvals: 'none' });
    const { status, required, policy } = await show(id);
    assert.deepEqual([status, required, policy], ['pending', 2, 'careful']);
    assert.deepEqual(await work(), []);
  });

  it('a rejected proposal keeps the first reason if it is rejected again, and still accepts comments', async () => {
    const { admin, operator, propose, approve, ok, send, work } = await startReviewSite();
    const id = await propose();
    await approve(admin, id);
    for (const reason of ['in use', 'again']) {
      const { status, ended } = await ok(admin, `post /proposals/${id}/reject`, { reason });
      assert.deepEqual([status, ended?.by, ended?.reason], ['rejected', 'oidc:ada', 'in use']);
    }
    assertError(await send(operator, `post /proposals/${id}/withdraw`), 409, 'proposal_conflict');
    assert.deepEqual(await work(), []);
    await ok(operator, `post /proposals/${id}/comments`, { text: 'by whom?' });
    const { comments } = await ok(operator, `post /proposals/${id}/comments`, { text: 'by whom?' });
    assert.deepEqual(
      comments.map(({ by, text }) => `${by} ${text}`),
      ['oidc:otto by whom?'],
    );
  });

  it('a proposal cannot be approved from the moment it expires, and the periodic cleanup deletes it 30 days later', async () => {
    const { admin, propose, approve, show, send, pass, proposalCleanup } = await startReviewSite();
    const id = await propose();
    pass(7 * DAY_MS - 1);
    await proposalCleanup.run();
    assert.equal((await show(id)).status, 'pending');
    pass(1);
    assertError(await approve(admin, id), 409, 'proposal_conflict');
    assert.deepEqual([(await show(id)).status, (await show(id)).ended], ['expired', null]);
    assert.notEqual(await propose(), id);
    await proposalCleanup.run();
    assert.equal((await show(id)).ended?.by, 'ippool');
    assert.deepEqual(
      [...proposalCleanup.count()].filter(([, count]) => count > 0),
      [
        ['pending', 1],
        ['expired', 1],
      ],
    );
    pass(30 * DAY_MS);
    await proposalCleanup.run();
    assertError(await send(admin, `get /proposals/${id}`), 404, 'proposal_not_found');
  });

  it("after a provider's URL is changed, an earlier proposed change cannot be approved, but can be proposed anew", async () => {
    const { admin, propose, approve, ok } = await startReviewSite();
    const id = await propose();
    await ok(admin, 'post /providers', { name: 'lab', type: 'fake', interval_seconds: 0, settings: { url: 'other' } });
    assertError(await approve(admin, id), 409, 'proposal_conflict');
    assert.notEqual(await propose(), id);
  });

  it('proposals are listed newest first, with filters and in pages', async () => {
    const { admin, propose, send, ok, pass } = await startReviewSite();
    const ids: string[] = [];
    for (const id of ['s1', 's2', 's3']) {
      ids.unshift(await propose(id));
      pass(1);
    }
    await ok(admin, `post /proposals/${ids[1]}/reject`);
    const list = async (query: string) => (await ok<Proposal[]>(admin, `get /proposals?${query}`)).map(({ id }) => id);
    assert.deepEqual(await list('provider=lab&account=onprem:ams&kind=tag_subnet'), ids);
    assert.deepEqual(await list('status=rejected,done'), [ids[1]]);
    assert.deepEqual(await list('containing=10.0.2.9'), [ids[1]]);
    assert.equal((await ok<Summary>(admin, 'get /summary')).pending_proposals, 2);
    for (const query of ['provider=x', 'account=x', 'region=x,y', 'tier=prd', 'kind=add_range', 'drift=x', 'plan=x']) {
      assert.deepEqual(await list(query), []);
    }
    const [, next = ''] = /\?(.*)>/.exec((await send(admin, 'get /proposals?limit=2')).get('Link') ?? '') ?? [];
    assert.deepEqual(await list(next), ids.slice(2));
  });

  it('the events and the audit log record the steps of a proposed cloud change, and hide those entries from tenants', async () => {
    const { admin, propose, approve, setPolicy, ok, token, work, show } = await startReviewSite();
    await ok(admin, 'post /tenants', { name: 'acme', vrfs: ['blue'] });
    await token(admin, { name: 'root', role: 'admin' });
    const tenant = await token(admin, { name: 'acme', role: 'operator', tenant: 'acme' });
    const id = await propose();
    assert.equal((await ok<Summary>(tenant, 'get /summary')).pending_proposals, 0);
    await setPolicy({ name: 'soon', account: 'onprem:ams', expires_seconds: 60 });
    await ok(admin, `post /proposals/${id}/comments`, { text: 'fine' });
    await approve(admin, id);
    await work();

    const events = (await ok<Event[]>(admin, 'get /events')).filter(({ type }) =>
      /^(?:pro(?!vider)|policy|call)/.test(type),
    );
    assert.deepEqual(
      events.map(({ type, resource }) => `${type} ${resource.replace(id, 'it')}`),
      [
        'proposal_made it',
        'policy_set soon',
        'proposals_tightened ',
        'proposal_commented it',
        'proposal_approved it',
        'call_begun it',
        'call_ended it',
        'proposal_ended it',
      ],
    );
    const { description, sent } = await show(id);
    const request = sent[0]?.provider_request_id ?? assert.fail('it has no id of a request');
    assert.deepEqual(
      [events[0]?.data.description, events[2]?.data.proposals, events[6]?.data.provider_request_id],
      [description, [id], request],
    );
    const [entry] = await ok<AuditEntry[]>(admin, 'get /audit?action=call_ended');
    assert.ok(JSON.stringify(entry?.details).includes(request));
    assert.doesNotMatch(JSON.stringify(await ok(admin, 'get /audit?action=proposal_made&details=object')), /"token"/);
    for (const path of ['events', 'audit']) assert.deepEqual(await ok(tenant, `get /${path}`), []);
  });
});
