import type { DiscoveredResource, Resource } from '../../../client/client.ts';
import { minuteOf } from '../../views/allocation.ts';
import type { Command } from '../../command.ts';
import type { ListLayout } from '../../output/table.ts';
import { viewFlags } from '../../output/view.ts';
import { providerFlag } from '../../flags/provider-flag.ts';

const KINDS: readonly Resource['kind'][] = ['network', 'subnet', 'address', 'vm'];

const RESOURCES: ListLayout<DiscoveredResource> = {
  none: 'No resources found.',
  nameOf: ({ key }) => key,
  columns: [
    { name: 'kind', head: 'Kind', rank: 1, cell: ({ resource }) => resource.kind },
    { name: 'id', head: 'ID', rank: 1, shrinksTo: 16, cell: ({ resource }) => resource.id },
    {
      name: 'name',
      head: 'Name',
      rank: 5,
      shrinksTo: 12,
      cell: ({ resource }) => resource.name ?? resource.hostname ?? '',
    },
    {
      name: 'addresses',
      head: 'Addresses',
      rank: 2,
      shrinksTo: 18,
      cell: ({ resource }) => resource.ip ?? resource.cidrs?.join(' ') ?? '',
    },
    { name: 'status', head: 'Status', rank: 3, cell: ({ status }) => status },
    { name: 'provider', head: 'Provider', rank: 7, cell: ({ provider }) => provider },
    { name: 'account', head: 'Account', rank: 4, cell: ({ account }) => account },
    { name: 'region', head: 'Region', rank: 6, cell: ({ region }) => region },
    {
      name: 'last_seen',
      head: 'Last seen',
      rank: 8,
      cell: ({ last_seen }) => minuteOf(last_seen),
      exact: ({ last_seen }) => last_seen,
    },
    { name: 'key', head: 'Key', rank: 9, cell: ({ key }) => key },
  ],
};

export const resourceList: Command = {
  words: 'resource list',
  aliases: ['resource ls', 'resources'],
  group: 'Discovery',
  operand: '[text]',
  help: 'List or search the resources that providers have reported',
  flags: [
    providerFlag('Only from this provider'),
    { name: 'account', kind: 'text', help: 'Only in the account with this key' },
    { name: 'region', kind: 'text', help: 'Only in this region' },
    { name: 'kind', kind: 'text', choices: KINDS, help: `Only of this kind: ${KINDS.join(', ')}` },
    { name: 'stale', kind: 'switch', help: 'Only resources that were missing from the last complete listing' },
    ...viewFlags(RESOURCES.columns),
  ],
  examples: ['resource list --kind subnet --provider lab'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const filter = {
      provider: input.text('provider'),
      account: input.text('account'),
      region: input.text('region'),
      kind: input.oneOf('kind', KINDS),
      status: input.on('stale') ? ('stale' as const) : undefined,
      q: input.operand,
    };
    await out.list((await client()).discovery.list(filter), RESOURCES);
    return 0;
  },
};
