import { shellWord } from '../../base/shell-quote.ts';
import type { Client, RenumberedAddress, Renumbering } from '../../client/client.ts';
import { ownVmIdOf } from '../find/find-vm.ts';
import { type Command, VRF_FLAG } from '../command.ts';
import type { Flag } from '../parse/flag.ts';
import { defined, type Input, missingInputError } from '../parse/input.ts';
import type { ListLayout } from '../output/table.ts';
import { viewFlags } from '../output/view.ts';
import { listing } from '../listing.ts';

const OF_NETWORK = { group: 'Networks', operand: '<network>', operandCompletes: 'network' } as const;
const DATE_FLAG: Flag = {
  name: 'release-at',
  kind: 'text',
  help: 'When to release old addresses without confirmation: RFC 3339, a date, 7d from now, or none',
};

const RENUMBERINGS: ListLayout<Renumbering> = {
  none: 'No renumberings found.',
  nameOf: ({ network_id }) => network_id,
  columns: [
    {
      name: 'cidr',
      head: 'From',
      rank: 1,
      shrinksTo: 18,
      wraps: true,
      cell: ({ cidr }) => cidr,
      named: (row, names) => names.describe(row.network_id, row.cidr),
    },
    {
      name: 'to_cidr',
      head: 'To',
      rank: 1,
      shrinksTo: 18,
      wraps: true,
      cell: ({ to_cidr }) => to_cidr ?? '',
      named: (row, names) => names.describe(row.to_network_id, row.to_cidr ?? ''),
    },
    { name: 'status', head: 'Status', rank: 2, cell: ({ status }) => status },
    { name: 'waiting', head: 'Waiting', rank: 3, right: true, cell: ({ waiting }) => String(waiting) },
    { name: 'both', head: 'Both', rank: 3, right: true, cell: ({ both }) => String(both) },
    { name: 'manual', head: 'Manual', rank: 4, right: true, cell: ({ manual }) => String(manual) },
    { name: 'moved', head: 'Moved', rank: 3, right: true, cell: ({ moved }) => String(moved) },
    { name: 'problem', head: 'Problem', rank: 5, shrinksTo: 20, cell: ({ problem }) => problem ?? '' },
  ],
};

const ADDRESSES: ListLayout<RenumberedAddress> = {
  none: 'No old addresses are left.',
  nameOf: ({ vm_id, old_ip }) => vm_id || old_ip,
  columns: [
    { name: 'vm_id', head: 'VM', rank: 1, shrinksTo: 12, cell: ({ vm_id }) => vm_id },
    { name: 'nic', head: 'NIC', rank: 4, cell: ({ nic }) => nic },
    { name: 'hostname', head: 'Hostname', rank: 3, shrinksTo: 12, cell: ({ hostname }) => hostname },
    { name: 'old_ip', head: 'Old', rank: 1, cell: ({ old_ip }) => old_ip },
    { name: 'new_ip', head: 'New', rank: 1, cell: ({ new_ip }) => new_ip ?? '' },
    { name: 'stage', head: 'Stage', rank: 2, cell: ({ stage }) => stage },
  ],
};

type Call = (
  api: Client['renumberings'],
  network: string,
  vrf: string | undefined,
  input: Input,
  client: Client,
) => Promise<Renumbering>;

/** A command that makes one call, and prints the progress. */
function command(
  { flags = [], ...texts }: Pick<Command, 'words' | 'help' | 'examples'> & { flags?: Flag[] },
  call: Call,
): Command {
  return {
    ...OF_NETWORK,
    ...texts,
    flags: [...flags, VRF_FLAG],
    run: async ({ input, out, client }) => {
      const service = await client();
      const found = await call(service.renumberings, input.operand ?? '', input.text('vrf'), input, service);
      await out.value(
        found,
        `Renumbering ${found.cidr} into ${found.to_cidr ?? found.to_network_id}: ${found.status}`,
        [
          ['Waiting', String(found.waiting)],
          ['Both', String(found.both)],
          ['Manual', String(found.manual)],
          ['Moved', String(found.moved)],
          ['Release at', found.release_at ?? undefined],
          ['Problem', found.problem ?? undefined],
        ],
      );
      return 0;
    },
  };
}

function dateOf(input: Input) {
  return defined({ release_at: input.text('release-at') === 'none' ? null : input.time('release-at', 'future') });
}

/** The commands that move the VMs of a network into another one. */
export const RENUMBER_COMMANDS: readonly Command[] = [
  command(
    {
      words: 'renumber start',
      help: 'Give each VM in a network a second address in a new network',
      flags: [{ name: 'to', kind: 'text', completes: 'network', help: 'The new network' }, DATE_FLAG],
      examples: ['renumber start web --to 10.2.0.0/24'],
    },
    (api, network, vrf, input) => {
      const to = input.text('to');
      if (to === undefined) {
        throw missingInputError('the new network', `renumber start ${shellWord(network)} --to NETWORK`);
      }
      return api.start(network, { to, ...dateOf(input) }, vrf);
    },
  ),
  {
    words: 'renumber list',
    group: 'Networks',
    help: 'List renumberings',
    ...listing(RENUMBERINGS, (client) => client.renumberings.list()),
  },
  command(
    { words: 'renumber show', help: 'Show the progress of a renumbering', examples: ['renumber show web'] },
    (api, network, vrf) => api.get(network, vrf),
  ),
  {
    ...OF_NETWORK,
    words: 'renumber addresses',
    help: 'List the old addresses and their replacements',
    flags: [VRF_FLAG, ...viewFlags(ADDRESSES.columns)],
    examples: ['renumber addresses web'],
    run: async ({ input, out, client }) => {
      await out.list(await (await client()).renumberings.addresses(input.operand ?? '', input.text('vrf')), ADDRESSES);
      return 0;
    },
  },
  command(
    {
      words: 'renumber confirm',
      help: 'Release the old addresses of VMs that use their new ones',
      flags: [{ name: 'vm-id', kind: 'list', help: 'IDs or host names of VMs, separated by commas; at most 100' }],
      examples: ['renumber confirm web --vm-id vm-1,vm-2'],
    },
    async (api, network, vrf, input, client) => {
      const vms = input.list('vm-id');
      if (vms === undefined) throw missingInputError('a VM', `renumber confirm ${shellWord(network)} --vm-id vm-1`);
      const ids: string[] = [];
      for (const vm of vms) ids.push(await ownVmIdOf(client, vm, vrf));
      return api.confirm(network, ids, vrf);
    },
  ),
  command(
    { words: 'renumber pause', help: 'Pause a renumbering', examples: ['renumber pause web'] },
    (api, network, vrf) => api.update(network, { status: 'paused' }, vrf),
  ),
  command(
    {
      words: 'renumber resume',
      help: 'Resume a renumbering, or change its release date',
      flags: [DATE_FLAG],
      examples: ['renumber resume web'],
    },
    (api, network, vrf, input) => api.update(network, { status: 'running', ...dateOf(input) }, vrf),
  ),
  command(
    {
      words: 'renumber abort',
      help: 'Abort, and release the new addresses of unconfirmed VMs',
      examples: ['renumber abort web'],
    },
    (api, network, vrf) => api.abort(network, vrf),
  ),
  {
    ...OF_NETWORK,
    words: 'renumber delete',
    help: 'Delete an ended renumbering, and free what its abort reserved',
    flags: [VRF_FLAG],
    examples: ['renumber delete web'],
    run: async ({ input, out, client }) => {
      const { operand: network = '' } = input;
      await (await client()).renumberings.remove(network, input.text('vrf'));
      await out.value({ network }, `Renumbering of ${network} deleted successfully`);
      return 0;
    },
  },
];
