import { shellWord } from '../../../base/shell-quote.ts';
import { ACTION_KINDS, PROPOSAL_STATUS_WORDS } from '../../../api/wording/proposal-words.ts';
import type { Proposal, Proposed } from '../../../client/client.ts';
import type { Command } from '../../command.ts';
import type { Flag } from '../../parse/flag.ts';
import { defined, type Input, missingInputError, flagError } from '../../parse/input.ts';
import type { Output } from '../../output/output.ts';
import { printable } from '../../output/printable.ts';
import type { Color, ListLayout } from '../../output/table.ts';
import { viewFlags } from '../../output/view.ts';
import { providerFlag } from '../../flags/provider-flag.ts';

const group = 'Discovery';
const PROPOSE: Flag = {
  name: 'apply',
  kind: 'switch',
  help: 'Create the proposal; without this flag, it is a dry run',
};
const REASON: Flag = {
  name: 'reason',
  short: 'd',
  kind: 'text',
  help: 'Reason, shown to other users and recorded in the audit log',
};
const CHANGES = ['delete_subnet', 'tag_subnet'] as const;
const COLORS: Readonly<Partial<Record<Proposal['status'], Color>>> = {
  pending: 'yellow',
  failed: 'red',
  half_done: 'red',
};

const PROPOSALS: ListLayout<Proposal> = {
  none: 'No proposals found.',
  nameOf: ({ id }) => id,
  columns: [
    { name: 'id', head: 'ID', rank: 1, cell: ({ id }) => id },
    { name: 'status', head: 'Status', rank: 2, cell: ({ status }) => status, color: ({ status }) => COLORS[status] },
    { name: 'approvals', head: 'Approvals', rank: 4, cell: approvalsOf },
    { name: 'by', head: 'By', rank: 5, shrinksTo: 12, cell: ({ proposed_by }) => proposed_by },
    { name: 'description', head: 'Change', rank: 3, shrinksTo: 40, cell: ({ description }) => description },
  ],
};

function approvalsOf({ approvals, required }: Proposal): string {
  return required === 0 ? 'none needed' : `${approvals.length} of ${required}`;
}

/** Prints a proposal with its calls to the provider and its history. @param value the object that --json prints */
function print(out: Output, proposal: Proposal, value: object = proposal): Promise<void> {
  const { id, status, policy, drift, severity, calls, approvals, comments, sent, ended } = proposal;
  const joined = (...parts: readonly (string | null)[]) => parts.filter(Boolean).join(', ');
  return out.value(value, proposal.description, [
    ['ID', id],
    ['Status', status],
    ['Waiting', proposal.waiting ?? undefined],
    ...calls.map(({ operation, detail }) => ['Call', `${operation} ${detail}`] as const),
    ['Proposed', `${proposal.proposed_at} by ${proposal.proposed_by}`],
    ['Reason', proposal.reason ?? undefined],
    ['Drift', joined(drift, severity)],
    ['Plan', proposal.plan ?? undefined],
    ['Approvals', joined(approvalsOf(proposal), policy && `by the policy ${policy}`)],
    ...approvals.map(({ at, by }) => ['Approved', `${at} by ${by}`] as const),
    ['Expires', status === 'pending' || status === 'approved' ? proposal.expires_at : undefined],
    ...comments.map(({ at, by, text }) => ['Comment', `${at} by ${by}: ${text}`] as const),
    ...sent.map(({ at, operation, outcome, provider_request_id: request, reason }) => {
      return ['Sent', joined(`${at} ${operation}`, outcome, request && `request ${request}`, reason)] as const;
    }),
    ['Ended', ended ? joined(`${ended.at} by ${ended.by}`, ended.reason) : undefined],
  ]);
}

const proposalList: Command = {
  words: 'proposal list',
  aliases: ['proposal ls'],
  group,
  help: 'List proposals, newest first',
  flags: [
    { name: 'status', kind: 'list', choices: PROPOSAL_STATUS_WORDS, help: 'Only with these statuses, such as pending' },
    { name: 'kind', kind: 'list', choices: ACTION_KINDS, help: 'Only of these kinds, such as delete_subnet' },
    providerFlag('Only for this provider'),
    { name: 'account', kind: 'text', help: 'Only for this account' },
    ...viewFlags(PROPOSALS.columns),
  ],
  examples: ['proposal list --status pending', 'proposal list --provider aws --status failed,half_done'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const status = input.list('status')?.join();
    const kind = input.list('kind')?.join();
    const filter = { status, kind, provider: input.text('provider'), account: input.text('account') };
    await out.list((await client()).proposals.list(filter), PROPOSALS);
    return 0;
  },
};

const proposalShow: Command = {
  words: 'proposal show',
  group,
  operand: '<id>',
  help: 'Show a proposal with its API calls and history',
  flags: [],
  examples: ['proposal show prop-4f0k2m9z'],
  run: async ({ input, out, client }) => {
    await print(out, await (await client()).proposals.get(input.operand ?? ''));
    return 0;
  },
};

const proposalAdd: Command = {
  words: 'proposal add',
  group,
  operand: '<key>',
  help: 'Propose to delete or tag a discovered subnet; a dry run without --apply',
  flags: [
    { name: 'kind', kind: 'text', choices: CHANGES, help: 'delete_subnet or tag_subnet' },
    { name: 'tag', kind: 'list', help: 'Tags to set, such as team=web' },
    { name: 'untag', kind: 'list', help: 'Names of tags to remove' },
    REASON,
    PROPOSE,
  ],
  examples: ['proposal add res-5f0c2a9e1b7d3c48 --kind tag_subnet --tag team=web --apply'],
  run: async ({ input, out, client }) => {
    const { operand: observation = '' } = input;
    const kind = input.oneOf('kind', CHANGES);
    if (kind === undefined) {
      throw missingInputError('a kind', `proposal add ${shellWord(observation)} --kind delete_subnet`);
    }
    const more = defined({ tags: tagsOf(input), untags: input.list('untag'), reason: input.text('reason') });
    const request = { kind, observation, ...more, dry_run: !input.on('apply') };
    await printProposed(out, await (await client()).proposals.propose(request));
    return 0;
  },
};

const proposalRetry: Command = {
  words: 'proposal retry',
  group,
  operand: '<id>',
  help: 'Retry a failed or half-done proposal; a dry run without --apply',
  flags: [PROPOSE],
  examples: ['proposal retry prop-4f0k2m9z --apply'],
  run: async ({ input, out, client }) => {
    const request = { dry_run: !input.on('apply') };
    await printProposed(out, await (await client()).proposals.retry(input.operand ?? '', request));
    return 0;
  },
};

async function printProposed(out: Output, result: Proposed): Promise<void> {
  await print(out, result.proposal, result);
  if (out.isJson) return;
  if (!result.is_new) await out.line('This proposal was open already.');
  else if (result.dry_run) await out.line('Nothing was proposed: add --apply.');
}

function tagsOf(input: Input): Record<string, string> | undefined {
  const pairs = input.list('tag')?.map((text) => {
    const at = text.indexOf('=');
    if (at < 1) throw flagError('tag', `must be NAME=VALUE, not ${text}`);
    return [text.slice(0, at), text.slice(at + 1)] as const;
  });
  return pairs && Object.fromEntries(pairs);
}

const proposalApprove: Command = {
  words: 'proposal approve',
  group,
  operand: '<id>',
  help: 'Approve a proposal as a signed-in user; a dry run without --apply',
  flags: [{ name: 'apply', kind: 'switch', help: 'Record the approval; the last required approval starts the change' }],
  examples: ['proposal approve prop-4f0k2m9z', 'proposal approve prop-4f0k2m9z --apply'],
  run: async ({ input, out, client }) => {
    const { operand: id = '' } = input;
    const isDryRun = !input.on('apply');
    const { proposals } = await client();
    const proposal = await (isDryRun ? proposals.get(id) : proposals.approve(id));
    await print(out, proposal);
    if (isDryRun && !out.isJson) {
      await out.line(printable(`Nothing was approved. ${proposal.cannot_approve ?? 'To approve it, add --apply'}.`));
    }
    return 0;
  },
};

function dropping(verb: 'reject' | 'withdraw', help: string): Command {
  return {
    words: `proposal ${verb}`,
    group,
    operand: '<id>',
    help,
    flags: [REASON],
    examples: [`proposal ${verb} prop-4f0k2m9z --reason "no longer needed"`],
    run: async ({ input, out, client }) => {
      const reason = input.text('reason');
      const proposal = await (await client()).proposals[verb](input.operand ?? '', reason);
      await out.value(proposal, `${proposal.id} is ${proposal.status}`);
      return 0;
    },
  };
}

const proposalComment: Command = {
  words: 'proposal comment',
  group,
  operand: '<id>',
  help: 'Comment on a proposal',
  flags: [{ name: 'text', short: 'm', kind: 'text', help: 'The comment: one line of at most 1,000 characters' }],
  examples: ['proposal comment prop-4f0k2m9z --text "after the release, please"'],
  run: async ({ input, out, client }) => {
    const { operand: id = '' } = input;
    const text = input.text('text');
    if (text === undefined) throw missingInputError('the comment', `proposal comment ${shellWord(id)} --text TEXT`);
    await out.value(await (await client()).proposals.comment(id, text), `Commented on ${id}`);
    return 0;
  },
};

export const PROPOSAL_COMMANDS: readonly Command[] = [
  proposalList,
  proposalShow,
  proposalAdd,
  proposalApprove,
  dropping('reject', 'Reject a proposal that has not changed anything yet (approvers)'),
  dropping('withdraw', 'Withdraw a proposal that has not changed anything yet (operators)'),
  proposalComment,
  proposalRetry,
];
