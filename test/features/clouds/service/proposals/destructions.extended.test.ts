import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Response } from 'supertest';
import type { Event } from '../../../../../src/api/schemas/events.ts';
import type { AuditEntry } from '../../../../../src/api/schemas/history.ts';
import type { ReconcileResponse } from '../../../../../src/api/schemas/host-lists.ts';
import type { Proposal } from '../../../../../src/api/schemas/proposals.ts';
import { decideAfterRestore } from '../../../../../src/features/clouds/drift/execution/decide-control.ts';
import { proposalStatusOf } from '../../../../../src/features/clouds/drift/proposals/proposal.ts';
import type { Scope } from '../../../../../src/core/engine/scope/scope.ts';
import { runAdvice } from '../../../../cli/remedies/advice.ts';
import { assertError } from '../../../../support/error-response.ts';
import { SCOPE } from '../../../../support/service.ts';
import { startSite } from '../../../../support/site.ts';

const ANNA = { person: 'idp anna' };

/** A drained network `lab` with three VMs, some policies, and a caller that the test may change. */
async function start(...policies: readonly object[]) {
  const caller: { scope: Partial<Scope> } = { scope: ANNA };
  const site = await startSite({ identify: (_, requestId) => ({ actor: 'anna', requestId, ...caller.scope }) });
  const lab = await site.add('10.9.0.0/24', { name: 'lab' });
  const fill = async (...vms: readonly string[]) => {
    await site.patch('/networks/lab', { drain: false });
    for (const vm_id of vms) await site.give({ network: 'lab', vm_id });
    await site.patch('/networks/lab', { drain: true });
  };
  await fill('a', 'b', 'c');
  for (const [at, policy] of policies.entries()) {
    assert.ok((await site.post('/policies', { name: `p${at}`, approvals: 'one', ...policy })).ok);
  }
  return {
    ...site,
    caller,
    lab,
    fill,
    approve: (id: string, person = 'idp bob') => site.reviews.approve({ ...SCOPE, person }, id),
    show: async (id: string) => (await site.get<Proposal>(`/proposals/${id}`)).body,
    count: () => site.pool.find(lab.id)?.count,
  };
}

/** The proposal that a refused request names. */
function proposalOf(response: Pick<Response, 'status' | 'text'>): string {
  const { code, details } = JSON.parse(response.text) as { code: string; details: { proposal: string } };
  assert.deepEqual([response.status, code], [409, 'approval_required']);
  return details.proposal;
}

const FORCE = '/networks/lab?force=true';

describe('deleting a network with its allocations', () => {
  it('deleting a network needs no approval if no approval policy covers the deletion of a network of that size', async () => {
    const { remove } = await start(
      { approvals: 'two' },
      { kind: 'delete_network', min_size: 4 },
      { kind: 'purge_network' },
    );
    await remove(FORCE).expect(204);
  });

  it('a forced network deletion that needs two approvals creates one proposal, and succeeds when requested again after both', async () => {
    const { remove, approve, show, count } = await start({ kind: 'delete_network', approvals: 'two' });
    await remove('/networks/default').expect(204); // it is empty
    assertError(await remove('/networks/lab'), 409, 'network_in_use');
    const id = proposalOf(await remove(FORCE));
    const { description } = await show(id);
    assert.equal(description, 'Delete the network lab (10.9.0.0/24, VRF default) and release its 3 allocations');
    await assert.rejects(approve(id, ANNA.person), { code: 'forbidden' });
    await approve(id);
    assert.equal(proposalOf(await remove(FORCE)), id);
    await approve(id, 'idp carl');
    assert.equal(count(), 3);
    await remove(FORCE).expect(204);
    assert.equal((await show(id)).status, 'done');
  });

  it('a proposal to delete a network appears in the events and the audit log, and lists no cloud API calls', async () => {
    const { remove, approve, get, lab } = await start({ kind: 'delete_network' });
    const id = proposalOf(await remove(FORCE));
    await approve(id);
    await remove(FORCE).expect(204);
    const made = (await get<Event[]>('/events')).body.find(({ type }) => type === 'proposal_made');
    const action = { kind: 'delete_network', subject: lab.id, size: 3, cidr: lab.cidr };
    assert.deepEqual([made?.resource, made?.data.action, made?.data.calls], [id, action, []]);
    assert.deepEqual(
      (await get<AuditEntry[]>('/audit')).body.filter(({ resource }) => resource === id).map(({ details }) => details),
      [
        `The proposal ${id} has ended as done`,
        `Approved ${id}`,
        `Proposed ${id}: Delete the network lab (10.9.0.0/24, VRF default) and release its 3 allocations`,
      ],
    );
  });

  it("an approval to delete a network is valid once, until it expires, and only while the network's allocations stay the same", async () => {
    const { remove, approve, show, fill, post, pass } = await start({ kind: 'delete_network', expires_seconds: 60 });
    const approved = async () => (await approve(proposalOf(await remove(FORCE)))).made.proposal;
    const first = await approved();
    await fill('d');
    await approved();
    assert.equal((await show(first)).status, 'withdrawn');
    pass(60_000);
    await approved();
    await remove(FORCE).expect(204);
    assert.ok((await post('/networks/lab/restore')).ok);
    proposalOf(await remove(FORCE));
  });

  it('restoring a backup withdraws an approved proposal to delete a network', async () => {
    const { remove, approve, reducers, proposalTable } = await start({ kind: 'delete_network' });
    const { made } = await approve(proposalOf(await remove(FORCE)));
    for (const event of decideAfterRestore(proposalTable, made.at)) reducers.apply(event);
    assert.equal(proposalStatusOf(proposalTable.all.get(made.proposal) ?? assert.fail()), 'withdrawn');
  });

  it('a network deletion needs a new approval when the network has moved to another account', async () => {
    const policies = [{ kind: 'delete_network' }, { kind: 'delete_network', account: 'aws:1', approvals: 'two' }];
    const { remove, approve, patch, show } = await start(...policies);
    await approve(proposalOf(await remove(FORCE)));
    assert.ok((await patch('/networks/lab', { account: 'aws:1' })).ok);
    assert.equal((await show(proposalOf(await remove(FORCE)))).required, 2);
  });

  it('an approval to delete a network cannot be used to purge the network permanently, and cannot be used by a limited token', async () => {
    const { remove, approve, caller, lab, count } = await start({ kind: 'delete_network' });
    await approve(proposalOf(await remove(FORCE)));
    proposalOf(await remove(`${FORCE}&purge=true`));
    caller.scope = { networks: new Set([lab.id]) };
    assertError(await remove(FORCE), 403, 'forbidden');
    assert.equal(count(), 3);
  });
});

describe('a purge', () => {
  it("a policy that requires approval to permanently purge networks applies to a deleted network regardless of the policy's min_size", async () => {
    const { remove, approve, post } = await start({ kind: 'purge_network', min_size: 100 });
    await remove(FORCE).expect(204);
    await approve(proposalOf(await remove('/networks/lab?purge=true')));
    await remove('/networks/lab?purge=true').expect(204);
    assert.equal((await post('/networks/lab/restore')).status, 404);
  });

  it('an approval policy for a cloud account also covers purging a deleted network that belonged to that account', async () => {
    const { remove, patch, post } = await start({ kind: 'purge_network', account: 'aws:1' });
    assert.ok((await patch('/networks/lab', { account: 'aws:1' })).ok);
    await remove(FORCE).expect(204);
    proposalOf(await remove('/networks/lab?purge=true'));
    assert.ok((await post('/networks/lab/restore')).ok);
  });

  it('an approval to purge a deleted network is no longer valid once the network is restored and in use', async () => {
    const policies = [{ kind: 'purge_network' }, { kind: 'delete_network', min_size: 4, approvals: 'two' }];
    const { remove, approve, post, fill, show } = await start(...policies);
    await remove(FORCE).expect(204);
    await approve(proposalOf(await remove('/networks/lab?purge=true')));
    assert.ok((await post('/networks/lab/restore')).ok);
    await fill('d');
    assert.equal((await show(proposalOf(await remove(`${FORCE}&purge=true`)))).required, 2);
  });

  it('an import cannot reuse the ID of a deleted but restorable network if erasing that network requires approval', async () => {
    const { remove, get, post, lab, count } = await start({ kind: 'purge_network' });
    const exported = (await get<{ networks: { id: string }[] }>('/export')).body;
    const row = exported.networks.find(({ id }) => id === lab.id);
    await remove(FORCE).expect(204);
    const networks = [{ ...row, name: 'other', cidr: '10.7.0.0/24' }];
    const { text } = await post('/import', { ...exported, networks, allocations: [] });
    assert.match(text, /requires approval/);
    assert.ok((await post('/networks/lab/restore')).ok);
    assert.equal(count(), 3);
  });

  it('an import that conflicts with a deleted network advises a purge, and succeeds once the purge is approved and run', async () => {
    const { remove, get, post, give, ips, approve, lab, url } = await start({ kind: 'purge_network' });
    const { ip } = await give({ network: 'default', vm_id: 'a' });
    const exported = (await get<{ networks: { id: string }[] }>('/export')).body;
    await remove(FORCE).expect(204);
    const networks = [{ ...exported.networks.find(({ id }) => id === lab.id), name: 'other', cidr: '10.7.0.0/24' }];
    const runImport = () => post('/import', { ...exported, networks, allocations: [] });
    const { text } = await runImport();
    const purge = () => runAdvice(text, 'network delete', ['--server', url]);
    await approve(/prop-\w+/.exec((await purge()).stderr)![0]);
    assert.equal((await purge()).code, 0);
    await runImport();
    assert.deepEqual([(await get('/networks/other')).status, await ips('')], [200, [ip]]);
  });

  it('a policy that requires approval to purge networks also applies to containers', async () => {
    const { remove, add } = await start({ kind: 'purge_network' });
    const { id } = await add('10.8.0.0/16', { kind: 'container' });
    proposalOf(await remove(`/networks/${id}?purge=true`));
  });
});

describe('a mass release', () => {
  const reconciling = async (...policies: readonly object[]) => {
    const site = await start(...policies);
    await site.fill('d', 'e');
    const reconcile = (live: string, more: object = {}) => {
      site.pass(2000);
      const body = { live: live.split(''), grace_seconds: 1, force: true, dry_run: false, ...more };
      return site.post<ReconcileResponse>('/reconcile', body);
    };
    return { ...site, reconcile };
  };

  it("an approved release of vanished VMs' addresses frees only the addresses that were listed for approval", async () => {
    const { reconcile, approve, show, count } = await reconciling({ kind: 'release_addresses', min_size: 2 });
    assert.equal((await reconcile('cde')).status, 200, 'nothing is due yet');
    const id = proposalOf(await reconcile('cde'));
    assert.equal((await show(id)).description, 'Release addresses whose VMs no longer exist: 10.9.0.1, 10.9.0.2');
    assert.equal((await reconcile('e', { dry_run: true })).status, 200);
    assert.equal(proposalOf(await reconcile('e')), id);
    await approve(id);
    assert.notEqual(proposalOf(await reconcile('e', { network: 'lab' })), id, 'another selection');
    await reconcile('e');
    assert.deepEqual([count(), (await show(id)).status], [3, 'done']);
    assert.notEqual(proposalOf(await reconcile('e')), id);
  });

  it('a complete list of VMs needs approval like any other', async () => {
    const { patch, give, reconcile, approve, count } = await reconciling({ kind: 'release_addresses' });
    await patch('/networks/lab', { drain: false });
    await give({ network: 'lab', vm_id: 'f', host: 'hv1' });
    const cleanUp = () => reconcile('', { host: 'hv1', complete: true, allow_empty: true, force: false });
    await cleanUp();
    const id = proposalOf(await cleanUp());
    assert.equal(count(), 6);
    await approve(id);
    assert.equal((await cleanUp()).body.released, 1);
  });

  it("a release of vanished VMs' addresses needs a new approval if the addresses differ from the approved ones", async () => {
    const { reconcile, approve, show, count } = await reconciling({ kind: 'release_addresses' });
    await reconcile('e', { dry_run: true });
    const id = proposalOf(await reconcile('cde'));
    await approve(id);
    const { description } = await show(proposalOf(await reconcile('ae')));
    assert.deepEqual([count(), (await show(id)).status], [5, 'withdrawn']);
    assert.match(description, /: 10.9.0.2$/);
  });

  it("the addresses of vanished VMs are released without approval once their number falls below the approval policy's threshold", async () => {
    const { reconcile, show, count } = await reconciling({ kind: 'release_addresses', min_size: 2 });
    await reconcile('cde');
    const id = proposalOf(await reconcile('cde'));
    await reconcile('bcde');
    assert.deepEqual([count(), (await show(id)).status], [4, 'withdrawn']);
  });

  it('an approval policy for releasing addresses is rejected if it has a condition that could never match', async () => {
    const { post } = await start();
    for (const more of [{ provider: 'aws' }, { severity: 'info' }, { account: 'aws:1' }]) {
      const { status } = await post('/policies', { name: 'p', kind: 'release_addresses', approvals: 'one', ...more });
      assert.equal(status, 400);
    }
  });
});
