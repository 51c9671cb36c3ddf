import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { DriftSeverity } from '../../../../../src/features/observed/kind.ts';
import {
  decideRemovePolicy,
  decideSetPolicy,
} from '../../../../../src/features/clouds/drift/proposals/decide-policy.ts';
import type { Policy } from '../../../../../src/features/clouds/drift/proposals/policy-events.ts';
import { findPermit, policyTermsOf } from '../../../../../src/features/clouds/drift/proposals/policy.ts';
import { ProposalTable } from '../../../../../src/features/clouds/drift/proposals/table.ts';
import { begin, commit, deletionOf, originAt, propose } from './drafts.ts';

type Unnamed = Omit<Policy, 'name'>;
const named = (policies: readonly Unnamed[]) => policies.map((policy, at) => ({ name: `p${at}`, ...policy }));
const terms = (policies: readonly Unnamed[], severity?: DriftSeverity, cidr = '10.0.0.0/24') =>
  policyTermsOf(named(policies), { action: deletionOf('s', { cidr }), severity }, 1000);

describe('the terms of a proposal', () => {
  it('a proposal needs one approval within a week, unless a policy sets other terms', () => {
    assert.deepEqual(terms([]), { required: 1, expires_at: 1000 + 7 * 86_400_000 });
    assert.deepEqual(terms([{ expires_seconds: 900_000 }]), { required: 1, expires_at: 900_001_000 });
  });

  const conditions: readonly (readonly [met: Unnamed, unmet: Unnamed])[] = [
    [{ provider: 'aws' }, { provider: 'gcp' }],
    [{ account: 'aws:1' }, { account: 'aws:2' }],
    [{ severity: 'warning' }, { severity: 'info' }],
    [{ kind: 'delete_subnet' }, { kind: 'tag_subnet' }],
    [{ min_size: 256 }, { min_size: 257 }],
    [{ max_size: 256 }, { max_size: 255 }],
  ];
  for (const [met, unmet] of conditions) {
    it(`an approval policy applies only to proposed changes with a matching ${Object.keys(met).join()}`, () => {
      const required = (policy: Unnamed) => terms([{ ...policy, approvals: 'none' }], 'warning').required;
      assert.deepEqual([required(met), required(unmet)], [0, 1]);
    });
  }

  it('an approval policy with a max_size of 2^64 addresses matches an IPv6 /64, but not a /63', () => {
    const required = (cidr: string) => terms([{ max_size: 2 ** 64, approvals: 'none' }], 'info', cidr).required;
    assert.deepEqual([required('fd00::/64'), required('fd00::/63')], [0, 1]);
  });

  it('a proposal that matches several approval policies gets the highest number of required approvals and the earliest expiry', () => {
    const broad = { approvals: 'none', expires_seconds: 60 } as const;
    const narrow = { kind: 'delete_subnet', approvals: 'two', expires_seconds: 120 } as const;
    assert.deepEqual(terms([broad, narrow]), { required: 2, policy: 'p1', expires_at: 61_000 });
    assert.deepEqual(terms([narrow, broad]), { required: 2, policy: 'p0', expires_at: 61_000 });
  });

  it('a proposed change cannot get laxer approval rules by omitting the severity of the drift that it fixes', () => {
    const policies = [{ approvals: 'none' }, { severity: 'critical', approvals: 'two', expires_seconds: 60 }] as const;
    assert.equal(terms(policies, 'info').required, 0);
    assert.deepEqual(terms(policies), terms(policies, 'critical'));
    assert.equal(terms([{ severity: 'info', approvals: 'none' }]).required, 1);
  });
});

describe('a policy', () => {
  const set = (table: ProposalTable, policy: Policy) => commit(table, decideSetPolicy(table, policy, originAt(5)));

  it('an approval policy permits deleting a cloud subnet only if the policy names both that subnet and its account', () => {
    const policies = named([{ approvals: 'none' }, { provider: 'aws', account: 'aws:1', may_delete: ['s'] }]);
    const actions = [deletionOf('s'), deletionOf('t'), deletionOf('s', { account: 'aws:2' })];
    assert.deepEqual(
      actions.map((action) => findPermit(policies, action)?.name),
      ['p1', undefined, undefined],
    );
  });

  it("changing an approval policy can tighten but never relax a pending proposal's requirements, and does not affect a proposal being applied", () => {
    const table = new ProposalTable();
    const termsNow = () => [...table.all.values()].map(({ made }) => [made.required, made.policy, made.expires_at]);
    set(table, { name: 'lax', approvals: 'none', expires_seconds: 600 });
    propose(table, ['waits', 'runs']);
    begin(table, 'runs');
    const unchanged = [0, 'lax', 600_000];
    commit(table, decideRemovePolicy(table, 'lax', originAt(5)));
    assert.deepEqual(termsNow(), [[1, undefined, 600_000], unchanged]);
    set(table, { name: 'strict', approvals: 'two' });
    set(table, { name: 'strict', approvals: 'none', expires_seconds: 60 });
    assert.deepEqual(termsNow(), [[2, 'strict', 60_000], unchanged]);
    assert.deepEqual(set(table, { expires_seconds: 60, approvals: 'none', name: 'strict' }), []);
  });

  it('an approval policy is refused if it sets nothing, or has contradictory or ineffective fields', () => {
    const mistakes: readonly (readonly [field: string, Unnamed])[] = [
      ['approvals', { provider: 'aws' }],
      ['max_size', { min_size: 2, max_size: 1, approvals: 'two' }],
      ['provider', { may_delete: ['s'] }],
      ['severity', { provider: 'aws', severity: 'info', may_delete: ['s'] }],
      ['kind', { provider: 'aws', kind: 'tag_subnet', may_delete: ['s'] }],
    ];
    for (const [field, policy] of mistakes) {
      assert.throws(() => set(new ProposalTable(), { name: 'p', ...policy }), {
        code: 'invalid_request',
        details: { field },
      });
    }
  });

  it('at most 100 approval policies can exist', () => {
    const table = new ProposalTable();
    for (let n = 0; n < 100; n++) set(table, { name: `p${n}`, approvals: 'one' });
    assert.throws(() => set(table, { name: 'more', approvals: 'one' }), { code: 'quota_exceeded' });
    assert.deepEqual(set(table, { name: 'p0', approvals: 'two' }), ['policy_set']);
  });
});
