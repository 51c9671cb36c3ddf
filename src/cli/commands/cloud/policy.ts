import { DRIFT_SEVERITIES } from '../../../api/wording/drift-words.ts';
import { ACTION_KINDS, APPROVAL_WORDS } from '../../../api/wording/proposal-words.ts';
import type { Policy } from '../../../client/client.ts';
import type { Command } from '../../command.ts';
import { formatDetails } from '../../output/details.ts';
import { defined, type Input, flagError } from '../../parse/input.ts';
import type { ListLayout } from '../../output/table.ts';
import { keptFacts, mergingOf, ONLY_GIVEN_FLAG } from '../../flags/lists.ts';
import { futureProviderFlag } from '../../flags/provider-flag.ts';
import { listing } from '../../listing.ts';

const group = 'Discovery';

const POLICIES: ListLayout<Policy> = {
  none: 'No policies found: each change of a provider needs one approval.',
  nameOf: ({ name }) => name,
  columns: [
    { name: 'name', head: 'Name', rank: 1, cell: ({ name }) => name },
    {
      name: 'matches',
      head: 'Matches',
      rank: 3,
      cell: ({ provider, account, severity, kind, min_size, max_size }) =>
        formatDetails({ provider, account, severity, kind, min_size, max_size }) || 'all',
    },
    {
      name: 'sets',
      head: 'Sets',
      rank: 2,
      shrinksTo: 30,
      cell: ({ approvals, expires_seconds, may_delete }) =>
        formatDetails({ approvals, expires_seconds, may_delete: may_delete?.join() }),
    },
  ],
};

const policyList: Command = {
  words: 'policy list',
  aliases: ['policy ls'],
  group,
  help: 'List approval policies',
  ...listing(POLICIES, (client) => client.proposals.policies()),
};

const policySet: Command = {
  words: 'policy set',
  group,
  operand: '<name>',
  help: 'Set how many approvals matching proposals need; the strictest policy wins',
  flags: [
    futureProviderFlag('For this provider'),
    { name: 'account', kind: 'text', help: 'For this account' },
    { name: 'severity', kind: 'text', choices: DRIFT_SEVERITIES, help: 'For drift of this severity' },
    { name: 'kind', kind: 'text', choices: ACTION_KINDS, help: 'For this kind of change, such as delete_subnet' },
    { name: 'min-size', kind: 'text', help: 'For subnets of at least this size: 256, or /24' },
    { name: 'max-size', kind: 'text', help: 'For subnets of at most this size: 256, or /24' },
    {
      name: 'approvals',
      kind: 'text',
      choices: APPROVAL_WORDS,
      help: 'Number of approvals required: none, one, or two',
    },
    { name: 'expires', kind: 'text', help: 'Time until a proposal expires, such as 12h (default: 7d)' },
    {
      name: 'may-delete',
      kind: 'list',
      help: 'IDs of subnets that may be deleted even if in use or not created by ippool; replaces the list, and none clears it',
    },
    ONLY_GIVEN_FLAG,
  ],
  flagGroups: { Conditions: ['provider', 'account', 'severity', 'kind', 'min-size', 'max-size'] },
  examples: [
    'policy set deletions --kind delete_subnet --approvals two',
    'policy set lab --provider lab --max-size /24 --approvals none',
  ],
  run: async ({ input, out, client }) => {
    const facts = defined({
      provider: input.text('provider'),
      account: input.text('account'),
      severity: input.oneOf('severity', DRIFT_SEVERITIES),
      kind: input.oneOf('kind', ACTION_KINDS),
      min_size: sizeOf(input, 'min-size'),
      max_size: sizeOf(input, 'max-size'),
      approvals: input.oneOf('approvals', APPROVAL_WORDS),
      expires_seconds: input.seconds('expires'),
      may_delete: input.clearableList('may-delete'),
    });
    const { operand: name = '' } = input;
    const policy = await (await client()).proposals.setPolicy({ ...facts, name }, mergingOf(input));
    await out.value(policy, `Policy ${policy.name} set successfully`, keptFacts(policy, facts));
    return 0;
  },
};

/** Reads a size flag as a number of addresses. A prefix length counts as IPv4 up to /32, and as IPv6 above that. */
function sizeOf(input: Input, name: string): number | undefined {
  const text = input.text(name);
  if (!text?.startsWith('/')) return input.whole(name, 1, 2 ** 48);
  const length = /^\/\d{1,3}$/.test(text) ? Number(text.slice(1)) : Infinity;
  if (length > 128) throw flagError(name, `must be a number, or a prefix length from /0 to /128, not ${text}`);
  return 2 ** ((length <= 32 ? 32 : 128) - length);
}

const policyRemove: Command = {
  words: 'policy remove',
  aliases: ['policy delete'],
  group,
  operand: '<name>',
  help: 'Remove a policy',
  flags: [],
  examples: ['policy remove lab'],
  run: async ({ input, out, client }) => {
    const { operand: name = '' } = input;
    await (await client()).proposals.removePolicy(name);
    await out.value({ name }, `Policy ${name} removed successfully`);
    return 0;
  },
};

export const POLICY_COMMANDS: readonly Command[] = [policyList, policySet, policyRemove];
