import type { Tenant } from '../../api/schemas/tokens.ts';
import type { Command } from '../command.ts';
import { defined } from '../parse/input.ts';
import { ONLY_GIVEN_FLAG } from '../flags/lists.ts';
import { IGNORE_FLAG, removeEach } from '../actions/remove.ts';
import {
  QUOTA_FLAGS,
  quotaColumns,
  quotaText,
  readQuotaFlags,
  readRequestsFlag,
  REQUESTS_FLAG,
} from '../flags/quota.ts';
import type { ListLayout } from '../output/table.ts';
import { listing } from '../listing.ts';

const TENANTS: ListLayout<Tenant> = {
  none: 'No tenants found.',
  nameOf: ({ name }) => name,
  columns: [
    { name: 'name', head: 'Name', rank: 1, cell: ({ name }) => name },
    { name: 'vrfs', head: 'VRFs', rank: 2, cell: ({ vrfs }) => vrfs.join(',') },
    {
      name: 'networks',
      head: 'Networks',
      rank: 3,
      cell: ({ networks }) => networks.join(','),
      shrinksTo: 24,
      wraps: true,
      named: ({ networks }, names) => networks.map((id) => names.describe(id)).join(', '),
    },
    ...quotaColumns(4),
  ],
};

export const tenantSet: Command = {
  words: 'tenant set',
  group: 'Service',
  operand: '<name>',
  help: 'Create a tenant, or change its VRFs, networks, or quota',
  flags: [
    { name: 'vrf', kind: 'list', help: 'All VRFs of the tenant; replaces the list, and none clears it' },
    {
      name: 'network',
      short: 'n',
      kind: 'list',
      completes: 'network',
      help: 'All its networks in shared VRFs; replaces the list, and none clears it',
    },
    ...QUOTA_FLAGS,
    REQUESTS_FLAG,
    ONLY_GIVEN_FLAG,
  ],
  examples: ['tenant set acme --vrf blue,green --network office', 'tenant set acme --quota 500'],
  run: async ({ input, out, client }) => {
    const request = defined({
      name: input.operand ?? '',
      vrfs: input.clearableList('vrf'),
      networks: input.clearableList('network'),
      ...readQuotaFlags(input),
      ...readRequestsFlag(input),
    });
    const cleared = input.on('only') && { vrfs: [], networks: [], addresses: null, prefixes: null, requests: null };
    const tenant = await (await client()).tokens.setTenant({ ...cleared, ...request });
    await out.value(tenant, `Tenant ${tenant.name} changed successfully`, [
      ['VRFs', tenant.vrfs.join(', ')],
      ['Networks', await out.named(tenant.networks.join(', '))],
      ['Quota', quotaText(tenant)],
    ]);
    return 0;
  },
};

export const tenantList: Command = {
  words: 'tenant list',
  aliases: ['tenant ls', 'tenants'],
  group: 'Service',
  help: 'List tenants with their VRFs, networks, and quotas',
  ...listing(TENANTS, (client) => client.tokens.tenants()),
};

export const tenantDelete: Command = {
  words: 'tenant delete',
  aliases: ['tenant rm'],
  group: 'Service',
  operand: '<name>...',
  help: 'Delete tenants that have no tokens; their networks are kept',
  flags: [IGNORE_FLAG],
  examples: ['tenant delete acme'],
  run: async (context) => {
    const { tokens } = await context.client();
    return removeEach(context, ['Tenant', 'deleted'], () =>
      Promise.resolve(context.input.operands.map((name) => ({ name, remove: () => tokens.removeTenant(name) }))),
    );
  },
};
