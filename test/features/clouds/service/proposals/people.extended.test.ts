import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { anonymous } from '../../../../../src/server/http/access.ts';
import { assertError } from '../../../../support/error-response.ts';
import { startReviewSite } from './site.ts';

describe('the approval of a proposal', () => {
  it('by default, a proposed cloud change is carried out only after one person has approved it', async () => {
    const { propose, approve, person, work } = await startReviewSite();
    const id = await propose();
    assert.deepEqual(await work(), []);
    assert.equal((await approve(await person('bea', 'approver'), id)).body.status, 'approved');
    assert.deepEqual(await work(), ['s1']);
  });

  it('one person with several tokens counts once when a policy requires two approvers', async () => {
    const { setPolicy, propose, approve, person, session, show, work } = await startReviewSite();
    await setPolicy({ name: 'careful', approvals: 'two' });
    const id = await propose();
    const bea = [
      await person('bea', 'approver'),
      await person('bea', 'admin', { preferred_username: 'somebody-else' }),
      await session('bea', 'approver'),
    ];
    const responses = await Promise.all(bea.map((caller) => approve(caller, id)));
    assert.deepEqual(
      responses.map(({ status }) => status),
      [200, 200, 200],
    );
    const { status, approvals, cannot_approve } = await show(id, bea[1]);
    assert.deepEqual([status, approvals.length], ['pending', 1]);
    assert.match(cannot_approve ?? '', /already approved/);
    assert.deepEqual(await work(), []);

    assert.equal((await approve(await session('carl', 'approver'), id)).body.status, 'approved');
    assert.deepEqual(await work(), ['s1']);
    assert.equal((await approve(await person('bea', 'approver'), id)).status, 200, 'a repetition is harmless');
  });

  it('two approvers with the same name count as two, even if the proposer has that name too', async () => {
    const { setPolicy, propose, approve, person, show } = await startReviewSite();
    await setPolicy({ name: 'careful', approvals: 'two' });
    const kim = (sub: string, role: string) => person(sub, role, { preferred_username: 'kim' });
    const id = await propose('s1', await kim('1', 'operator'));
    for (const sub of ['2', '3']) await approve(await kim(sub, 'approver'), id);
    const { status, approvals } = await show(id);
    assert.deepEqual([status, ...approvals.map(({ by }) => by)], ['approved', 'oidc:kim', 'oidc:kim']);
  });

  it('the server refuses to let users approve their own proposals, even under another user name or in another session', async () => {
    const { propose, approve, person, session, show } = await startReviewSite();
    const id = await propose('s1', await person('bea', 'operator approver'));
    for (const caller of [
      await person('bea', 'admin', { preferred_username: 'x' }),
      await session('bea', 'approver'),
    ]) {
      assertError(await approve(caller, id), 403, 'forbidden');
      assert.match((await show(id, caller)).cannot_approve ?? '', /yourself/);
    }
    assert.equal((await show(id)).cannot_approve, null);
  });

  it("by default, Okta's access token and its session are one person, who can neither approve their own proposal nor count twice", async () => {
    const { setPolicy, propose, approve, person, session, show } = await startReviewSite();
    const okta = (login: string, uid: string) => person(login, 'operator approver', { uid, cid: 'cli' });
    await setPolicy({ name: 'careful', approvals: 'two' });
    const id = await propose('s1', await okta('bea@example.com', '00u1'));
    assertError(await approve(await session('00u1', 'approver'), id), 403, 'forbidden');

    await approve(await okta('carl@example.com', '00u2'), id);
    await approve(await session('00u2', 'approver'), id);
    assert.equal((await show(id)).approvals.length, 1);
  });

  it("the proposals and approvals that are stored under an Okta user's login still count as that user's", async () => {
    const { setPolicy, propose, approve, person, show } = await startReviewSite();
    await setPolicy({ name: 'careful', approvals: 'two' });
    const id = await propose('s1', await person('bea@example.com', 'operator'));
    await approve(await person('carl@example.com', 'approver'), id);

    const tokensOf = (login: string, uid: string) => [
      person(login, 'approver', { uid, cid: 'cli' }),
      person(uid, 'approver', { idp: '00o1', preferred_username: login }),
    ];
    for (const bea of tokensOf('bea@example.com', '00u1')) assertError(await approve(await bea, id), 403, 'forbidden');
    for (const carl of tokensOf('carl@example.com', '00u2')) assert.equal((await approve(await carl, id)).status, 200);
    assert.equal((await show(id)).approvals.length, 1);
  });

  it("a user who created or rotated a token is refused as an approver of that token's proposals", async () => {
    const { admin: ada, token, propose, approve, person } = await startReviewSite();
    const bea = await person('bea', 'admin');
    const carl = await person('carl', 'admin');
    const statuses = (id: string) =>
      Promise.all([ada, bea, carl].map(async (caller) => (await approve(caller, id)).status));

    const root = await token(ada, { name: 'root', role: 'admin' });
    assert.deepEqual(await statuses(await propose('s1', root)), [403, 200, 200], 'created');
    const ci = await token(root, { name: 'ci', role: 'operator' });
    assert.deepEqual(await statuses(await propose('s2', ci)), [403, 200, 200], 'created by such a token');
    const rotated = await token(bea, { grace_seconds: 60 }, 'post /tokens/ci/rotate');
    assert.deepEqual(await statuses(await propose('s3', rotated)), [403, 403, 200], 'rotated');
    assert.deepEqual(await statuses(await propose('s4', ci)), [403, 403, 200], 'with the secret before that');
  });

  it('approving a proposal is refused to an API token, and to an OIDC client that does not act for a user', async () => {
    const { admin, token, propose, approve, person, send, show } = await startReviewSite();
    const id = await propose();
    const callers = [
      await token(admin, { name: 'root', role: 'admin' }),
      await person('ci', 'approver', { client_id: 'ci' }),
    ];
    for (const caller of callers) assertError(await approve(caller, id), 403, 'forbidden');
    assertError(await send(admin, 'post /tokens', { name: 'bot', role: 'approver' }), 400, 'invalid_request', 'role');
    assert.deepEqual((await show(id)).approvals, []);
  });

  it('approving a proposal on a server without sign-in fails with advice to set --oidc-issuer or to change the approval policy', async () => {
    const { propose, approve, setPolicy, ok, work } = await startReviewSite({ identify: anonymous });
    const id = await propose();
    const response = await approve({ 'X-Actor': 'oidc:bea' }, id);
    assertError(response, 403, 'forbidden');
    assert.match(response.text, /--oidc-issuer.*ippool policy set NAME --provider lab --approvals none/);
    await setPolicy({ name: 'unseen', approvals: 'two' });
    assert.match((await approve({}, id)).text, /change the policy unseen/);
    await setPolicy({ name: 'unseen', approvals: 'none' });
    await ok({}, `post /proposals/${id}/withdraw`);
    await propose();
    assert.deepEqual(await work(), ['s1']);
  });
});
