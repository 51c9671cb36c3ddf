import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decidePropose } from '../../../../../src/features/clouds/drift/proposals/decide-proposal.ts';
import {
  decideApprove,
  decideComment,
  decideDrop,
  resolveProposal,
} from '../../../../../src/features/clouds/drift/proposals/decide-review.ts';
import { decideCleanup } from '../../../../../src/features/clouds/drift/proposals/decide-cleanup.ts';
import type { Action, ProposalEnding } from '../../../../../src/features/clouds/drift/proposals/events.ts';
import { ProposalTable } from '../../../../../src/features/clouds/drift/proposals/table.ts';
import { PoolError } from '../../../../../src/base/errors.ts';
import { begin, commit, deletionOf, draftOf, originAt, PLACE, propose } from './drafts.ts';

const DAY_MS = 86_400_000;
const idsOf = (prefix: string, count: number) => Array.from({ length: count }, (_, n) => `${prefix}${n}`);

describe('two proposals', () => {
  const on = { ...PLACE, subnet: 's', cidr: '10.0.0.0/24' };
  const create = (cidr: string, parent = 'vpc', mark = 'm'): Action => ({
    kind: 'create_subnet',
    ...PLACE,
    cidr,
    parent,
    name: 'web',
    mark,
  });
  const tag = (tags: Record<string, string>, untags: string[] = []): Action => ({
    kind: 'tag_subnet',
    ...on,
    tags,
    untags,
  });
  const add = (cidr: string): Action => ({ kind: 'add_range', ...on, cidr, name: 'pods' });
  const cases: readonly (readonly [string, Action, Action, 'equal' | 'apart' | 'proposal_conflict'])[] = [
    ['create the same cloud subnet', create('10.0.0.0/24'), create('10.0.0.0/24', 'vpc', 'other'), 'equal'],
    ['create overlapping cloud subnets', create('10.0.0.0/24'), create('10.0.0.0/23'), 'proposal_conflict'],
    ['create adjacent cloud subnets', create('10.0.0.0/24'), create('10.0.1.0/24'), 'apart'],
    ['create the same CIDR in different VPCs', create('10.0.0.0/24'), create('10.0.0.0/24', 'other'), 'apart'],
    ['delete and tag the same cloud subnet', deletionOf('s'), tag({ a: '1' }), 'proposal_conflict'],
    [
      'delete and tag the same subnet through different providers',
      deletionOf('s', { provider: 'twin' }),
      tag({ a: '1' }),
      'proposal_conflict',
    ],
    ['delete and tag subnets in different regions', deletionOf('s', { region: 'south' }), tag({ a: '1' }), 'apart'],
    ['set one tag to different values', tag({ a: '1' }), tag({ a: '2' }), 'proposal_conflict'],
    ['set and remove the same tag', tag({ a: '1' }), tag({}, ['a']), 'proposal_conflict'],
    ['set compatible tags', tag({ a: '1', b: '2' }), tag({ a: '1', c: '3' }), 'apart'],
    [
      'add and remove the same subnet range',
      add('10.1.0.0/24'),
      { kind: 'remove_range', ...on, cidr: '10.1.0.0/24' },
      'proposal_conflict',
    ],
    ['add a range and a tag to one subnet', add('10.0.0.0/24'), tag({ a: '1' }), 'apart'],
  ];
  const outcomeOf = (...actions: Action[]) => {
    try {
      const drafts = actions.map((action, n) => draftOf(`p${n}`, action));
      return decidePropose(new ProposalTable(), drafts, originAt(0)).events.length === 1 ? 'equal' : 'apart';
    } catch (error) {
      return error instanceof PoolError ? error.code : error;
    }
  };
  for (const [name, first, second, expected] of cases) {
    it(`two proposals that ${name} ${{ equal: 'are duplicates', apart: 'do not conflict', proposal_conflict: 'conflict' }[expected]}`, () => {
      assert.deepEqual([outcomeOf(first, second), outcomeOf(second, first)], [expected, expected]);
    });
  }
});

describe('a proposal that has begun', () => {
  it('a proposed cloud change that has begun to run can no longer be approved, withdrawn, or expired', () => {
    const table = new ProposalTable();
    propose(table, ['p']);
    begin(table, 'p');
    const proposal = resolveProposal(table, 'p');
    assert.throws(() => decideApprove(proposal, 'bea', originAt(1)), { code: 'proposal_conflict' });
    assert.throws(() => decideDrop(proposal, 'withdrawn', undefined, originAt(1)), { code: 'proposal_conflict' });
    assert.deepEqual(decideCleanup(table, originAt(400 * DAY_MS)), []);
  });
});

describe('the state of proposals', () => {
  const end = (table: ProposalTable, proposal: string, status: ProposalEnding, at: number) => {
    table.apply({ type: 'proposal_made', ...draftOf(proposal), required: 0, expires_at: DAY_MS, ...originAt(0) });
    if (status !== 'withdrawn') begin(table, proposal);
    table.apply({ type: 'proposal_ended', proposal, status, ...originAt(at) });
  };
  const tidy = (table: ProposalTable, at: number) => {
    while (commit(table, decideCleanup(table, originAt(at))).length > 0);
  };

  it('at most 1,000 proposals can be open, and all of them expire', () => {
    const table = new ProposalTable();
    propose(table, idsOf('p', 1000));
    assert.throws(() => propose(table, ['more']), { code: 'quota_exceeded' });
    tidy(table, 7 * DAY_MS);
    assert.deepEqual([table.open.size, table.all.size], [0, 1000]);
  });

  it('a proposal has at most 2 approvals and 50 comments', () => {
    const table = new ProposalTable();
    propose(table, ['p']);
    const comment = (text: string) => commit(table, decideComment(resolveProposal(table, 'p'), text, originAt(1)));
    for (const text of idsOf('c', 50)) comment(text);
    assert.throws(() => comment('more'), { code: 'quota_exceeded' });
    for (const person of idsOf('x', 5)) commit(table, decideApprove(resolveProposal(table, 'p'), person, originAt(1)));
    assert.equal(resolveProposal(table, 'p').events.length, 52);
  });

  it('finished proposals are deleted oldest first, but a proposal whose cloud change was only partly applied is never deleted for its age', () => {
    const table = new ProposalTable();
    end(table, 'half', 'half_done', 0);
    end(table, 'done', 'done', 0);
    idsOf('w', 1002).forEach((id, at) => end(table, id, 'withdrawn', at));
    tidy(table, 2000);
    assert.deepEqual([...table.all.keys()].slice(0, 3), ['half', 'done', 'w2']);
    tidy(table, 31 * DAY_MS);
    assert.deepEqual([...table.all.keys()], ['half']);
  });
});
