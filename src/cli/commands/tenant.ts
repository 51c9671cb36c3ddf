import type { Tenant } from '../../api/schemas/tokens.ts';
import type { Command } from '../command.ts';
import { defined } from '../parse/input.ts';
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
import { viewFlags } from '../output/view.ts';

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
  help: 'Create a tenant, or replace its VRFs, networks, and quota',
  flags: [
    { name: 'vrf', kind: 'list', help: 'All VRFs of the tenant; replaces the list, even if omitted' },
    {
      name: 'network',
      short: 'n',
      kind: 'list',
      completes: 'network',
      help: 'All its networks in shared VRFs; replaces the list, even if omitted',
    },
    ...QUOTA_FLAGS,
    REQUESTS_FLAG,
  ],
  examples: ['tenant set acme --vrf blue,green --network office'],
  run: async ({ input, out, client }) => {
    const request = defined({
      name: input.operand ?? '',
      vrfs: input.list('vrf'),
      networks: input.list('network'),
      ...readQuotaFlags(input),
      ...readRequestsFlag(input),
    });
    const tenant = await (await client()).tokens.setTenant(request);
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
  flags: viewFlags(TENANTS.columns),
  missingFolder: 'empty',
  run: async ({ out, client }) => {
    await out.list(await (await client()).tokens.tenants(), TENANTS);
    return 0;
  },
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
