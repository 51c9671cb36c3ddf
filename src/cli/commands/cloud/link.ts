import { shellWord } from '../../../base/shell-quote.ts';
import { DRIFT_KIND_WORDS, DRIFT_SEVERITIES } from '../../../api/wording/drift-words.ts';
import type { DriftRule, Link, Mapping } from '../../../client/client.ts';
import { type Command, NETWORK_FLAG, VRF_FLAG } from '../../command.ts';
import { formatDetails } from '../../output/details.ts';
import { defined, missingInputError } from '../../parse/input.ts';
import type { ListLayout, OutputColumn } from '../../output/table.ts';
import { keptFacts, mergingOf, ONLY_GIVEN_FLAG } from '../../flags/lists.ts';
import { futureProviderFlag } from '../../flags/provider-flag.ts';
import { CIDR_COLUMN } from '../../views/network-columns.ts';
import { listing } from '../../listing.ts';

// The commands that relate discovered resources to ippool's networks: links, mappings to VRFs, and rules.

const group = 'Discovery';

const PLACE: readonly OutputColumn<Link | Mapping>[] = [
  { name: 'provider', head: 'Provider', rank: 5, cell: ({ provider }) => provider },
  { name: 'account', head: 'Account', rank: 6, cell: ({ account }) => account },
  { name: 'region', head: 'Region', rank: 7, cell: ({ region }) => region },
];

const LINKS: ListLayout<Link> = {
  none: 'No links found.',
  nameOf: ({ network_id }) => network_id,
  columns: [
    {
      name: 'network_id',
      head: 'Network',
      rank: 3,
      cell: ({ network_id }) => network_id,
      named: ({ network_id }, names) => names.title(network_id),
    },
    CIDR_COLUMN,
    { name: 'vrf', head: 'VRF', rank: 4, shrinksTo: 12, cell: ({ vrf }) => vrf },
    ...PLACE,
    { name: 'resource_id', head: 'Resource', rank: 2, cell: ({ resource_id }) => resource_id },
  ],
};

const MAPPINGS: ListLayout<Mapping> = {
  none: 'No provider reports a network.',
  nameOf: ({ observation }) => observation,
  columns: [
    { name: 'observation', head: 'Key', rank: 1, cell: ({ observation }) => observation },
    { name: 'name', head: 'Network', rank: 3, shrinksTo: 16, cell: ({ name, id }) => name ?? id },
    ...PLACE,
    { name: 'vrf', head: 'VRF', rank: 2, cell: ({ vrf }) => vrf },
    { name: 'mapped_by', head: 'By', rank: 4, cell: ({ mapped_by }) => mapped_by },
  ],
};

const RULES: ListLayout<DriftRule> = {
  none: 'No rules found.',
  nameOf: ({ name }) => name,
  columns: [
    { name: 'name', head: 'Name', rank: 1, cell: ({ name }) => name },
    {
      name: 'matches',
      head: 'Matches',
      rank: 3,
      cell: ({ kind, provider, account, region, tag }) =>
        formatDetails({ kind, provider, account, region, tag }) || 'all',
    },
    {
      name: 'sets',
      head: 'Sets',
      rank: 2,
      cell: ({ to_vrf, severity, unseen_days }) => formatDetails({ to_vrf, severity, unseen_days }),
    },
  ],
};

const linkList: Command = {
  words: 'link list',
  group,
  help: 'List the links between networks and discovered resources',
  ...listing(LINKS, (client) => client.drift.links()),
};

const linkAdd: Command = {
  words: 'link add',
  group,
  operand: '<key>',
  help: 'Link a discovered subnet or network to a network, even if their CIDRs differ',
  flags: [NETWORK_FLAG, VRF_FLAG],
  examples: ['link add res-5f0c2a9e1b7d3c48 -n web'],
  run: async ({ input, out, client }) => {
    const { operand: observation = '' } = input;
    const network = input.text('network');
    if (network === undefined) throw missingInputError('a network', `link add ${shellWord(observation)} -n NETWORK`);
    const link = await (await client()).drift.link({ observation, network, ...defined({ vrf: input.text('vrf') }) });
    await out.value(link, `${link.cidr} is linked to ${link.resource_id} of ${link.provider}`);
    return 0;
  },
};

const linkDelete: Command = {
  words: 'link delete',
  group,
  operand: '<network>',
  operandCompletes: 'network',
  help: 'Remove the links of a network or container',
  flags: [VRF_FLAG],
  examples: ['link delete web'],
  run: async ({ input, out, client }) => {
    const { operand: network = '' } = input;
    await (await client()).drift.unlink(network, input.text('vrf'));
    await out.value({ network }, `${network} has no links any more`);
    return 0;
  },
};

const mappingList: Command = {
  words: 'mapping list',
  group,
  help: 'List discovered networks and the VRFs that they map to',
  ...listing(MAPPINGS, (client) => client.drift.mappings()),
};

const mappingSet: Command = {
  words: 'mapping set',
  group,
  operand: '<key>',
  help: 'Map a discovered network to a VRF',
  flags: [{ name: 'to-vrf', kind: 'text', help: 'The VRF' }],
  examples: ['mapping set res-5f0c2a9e1b7d3c48 --to-vrf lab'],
  run: async ({ input, out, client }) => {
    const { operand: observation = '' } = input;
    const vrf = input.text('to-vrf');
    if (vrf === undefined) throw missingInputError('a VRF', `mapping set ${shellWord(observation)} --to-vrf NAME`);
    const mapping = await (await client()).drift.map({ observation, vrf });
    await out.value(mapping, mappedText(mapping));
    return 0;
  },
};

const mappingDelete: Command = {
  words: 'mapping delete',
  group,
  operand: '<key>',
  help: 'Remove a manual mapping, so that the rules choose the VRF',
  flags: [],
  examples: ['mapping delete res-5f0c2a9e1b7d3c48'],
  run: async ({ input, out, client }) => {
    const mapping = await (await client()).drift.map({ observation: input.operand ?? '', vrf: null });
    await out.value(mapping, mappedText(mapping));
    return 0;
  },
};

function mappedText({ name, id, vrf, mapped_by }: Mapping): string {
  return `${name ?? id} maps to the VRF ${vrf}, by ${mapped_by}`;
}

const ruleList: Command = {
  words: 'rule list',
  group,
  help: 'List the drift rules in the order in which they apply',
  ...listing(RULES, (client) => client.drift.rules()),
};

const ruleSet: Command = {
  words: 'rule set',
  group,
  operand: '<name>',
  help: 'Create or change a rule for VRF mapping, drift severity, or unseen addresses',
  flags: [
    { name: 'kind', kind: 'text', choices: DRIFT_KIND_WORDS, help: 'For drift of this kind' },
    futureProviderFlag('For this provider'),
    { name: 'account', kind: 'text', help: 'For this account' },
    { name: 'region', kind: 'text', help: 'For this region' },
    { name: 'tag', kind: 'text', help: 'For resources with this tag, such as env or env=lab' },
    { name: 'to-vrf', kind: 'text', help: 'The VRF; it may contain {provider}, {account}, {region}, and {id}' },
    { name: 'severity', kind: 'text', choices: DRIFT_SEVERITIES, help: 'The severity' },
    {
      name: 'unseen-days',
      kind: 'text',
      help: 'Days before an allocated address counts as unseen: 1 to 30 (default: 7)',
    },
    ONLY_GIVEN_FLAG,
  ],
  flagGroups: { Conditions: ['kind', 'provider', 'account', 'region', 'tag'] },
  examples: ["rule set tenants --provider openstack --to-vrf 'os-{id}'", 'rule set labs --tag env=lab --severity info'],
  run: async ({ input, out, client }) => {
    const texts = ['provider', 'account', 'region', 'tag'].map((name) => [name, input.text(name)] as const);
    const facts = defined({
      ...Object.fromEntries(texts),
      kind: input.oneOf('kind', DRIFT_KIND_WORDS),
      to_vrf: input.text('to-vrf'),
      severity: input.oneOf('severity', DRIFT_SEVERITIES),
      unseen_days: input.whole('unseen-days', 1, 30),
    });
    const { operand: name = '' } = input;
    const rule = await (await client()).drift.setRule({ ...facts, name }, mergingOf(input));
    await out.value(rule, `Rule ${rule.name} set successfully`, keptFacts(rule, facts));
    return 0;
  },
};

const ruleDelete: Command = {
  words: 'rule delete',
  group,
  operand: '<name>',
  help: 'Delete a drift rule',
  flags: [],
  examples: ['rule delete labs'],
  run: async ({ input, out, client }) => {
    const { operand: name = '' } = input;
    await (await client()).drift.removeRule(name);
    await out.value({ name }, `Rule ${name} deleted successfully`);
    return 0;
  },
};

export const LINK_COMMANDS: readonly Command[] = [
  linkList,
  linkAdd,
  linkDelete,
  mappingList,
  mappingSet,
  mappingDelete,
  ruleList,
  ruleSet,
  ruleDelete,
];
