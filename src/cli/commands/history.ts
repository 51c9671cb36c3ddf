import { isDay } from '../../api/values/time.ts';
import type { Tenure } from '../../client/client.ts';
import { parseAddress } from '../../base/net/address.ts';
import { formatOwner, formatOwnerName, secondOf } from '../views/allocation.ts';
import { type Command, VRF_FLAG } from '../command.ts';
import { anyVmIdOf, isVm, vmFilterOf } from '../find/find-vm.ts';
import { type Input, missingInputError, flagError } from '../parse/input.ts';
import { listNewest } from '../output/default-limit.ts';
import type { ListLayout, OutputColumn } from '../output/table.ts';
import { viewFlags } from '../output/view.ts';
import { VM_WIDTH } from '../views/short-list.ts';

const MAX_ENTRIES = 10_000;

const TENURES: ListLayout<Tenure> = {
  none: 'Nothing found.',
  nameOf: ({ ip }) => ip,
  columns: [
    { name: 'ip', head: 'IP', rank: 1, cell: ({ ip, end_ip }) => (end_ip === undefined ? ip : `${ip}-${end_ip}`) },
    { name: 'vm_id', head: 'VM', rank: 2, shrinksTo: VM_WIDTH, cell: formatOwner, exact: ({ vm_id }) => vm_id ?? '' },
    { name: 'hostname', head: 'Hostname', rank: 6, shrinksTo: 12, cell: ({ hostname }) => hostname },
    { name: 'from', head: 'From', rank: 3, cell: ({ from }) => secondOf(from), exact: ({ from }) => from },
    {
      name: 'until',
      head: 'Until',
      rank: 4,
      cell: ({ until }) => (until === null ? 'now' : secondOf(until)),
      exact: ({ until }) => until ?? '',
      color: ({ until }) => (until === null ? 'green' : undefined),
    },
    { name: 'reason', head: 'Ended', rank: 5, cell: ({ reason }) => reason ?? '' },
    { name: 'allocated_by', head: 'By', rank: 7, shrinksTo: 8, cell: ({ allocated_by }) => allocated_by ?? '' },
    { name: 'released_by', head: 'Ended by', rank: 8, shrinksTo: 8, cell: ({ released_by }) => released_by ?? '' },
  ],
};

/** Replaces the VM's ID and host name in a terminal. */
const NAME: OutputColumn<Tenure> = {
  name: 'name',
  head: 'Name',
  rank: 2,
  shrinksTo: 12,
  growsTo: VM_WIDTH,
  cell: formatOwnerName,
};

/** Only a terminal shows the hypervisor, because scripts rely on the columns of a pipe. */
const HOST: OutputColumn<Tenure> = {
  name: 'host',
  head: 'Host',
  rank: 6,
  shrinksTo: 6,
  cell: ({ host }) => host ?? '',
};

/** A narrow terminal drops the column of the queried address or VM first, because it has the same value in every row. */
function layoutFor(known: 'ip' | 'name'): ListLayout<Tenure> {
  const { columns } = TENURES;
  const others = columns.filter(({ name }) => name === 'vm_id');
  const usual = columns
    .flatMap((column) => (column.name === 'hostname' ? HOST : others.includes(column) ? NAME : column))
    .map((column) => (column.name === known ? { ...column, rank: Infinity } : column));
  return { ...TENURES, terminal: { usual, others } };
}

export const history: Command = {
  words: 'history',
  group: 'Addresses',
  operand: '[ip]',
  help: 'Show the past owners of an address, or the past addresses of a VM',
  flags: [
    VRF_FLAG,
    { name: 'vm', kind: 'text', help: 'Show the addresses of this VM, by ID or host name (with -o name, only by ID)' },
    { name: 'at', kind: 'text', help: 'Only at this time (RFC 3339, or 12h for 12 hours ago), or on this date in UTC' },
    ...viewFlags(TENURES.columns),
  ],
  examples: ['history 192.168.1.7 --at 2026-01-27T09:00:00Z', 'history web1'],
  missingFolder: 'empty',
  run: async (context) => {
    const { input, out, client } = context;
    const { operand } = input;
    const at = atOf(input);
    const vrf = input.text('vrf');
    const limit = input.whole('limit', 1, MAX_ENTRIES);
    const hasVm = input.text('vm') !== undefined;
    if (operand === undefined && !hasVm) throw missingInputError('an address or a VM', 'history 192.168.1.7');
    if (operand !== undefined && hasVm) throw flagError('vm', 'cannot be combined with an address');
    const service = await client();
    // A text that names no VM is sent as an address, so that the service explains the mistake.
    const isName = operand !== undefined && !parseAddress(operand) && (await isVm(service, operand, vrf));
    const ip = isName ? undefined : operand;
    const vm_id = await vmFilterOf(context, anyVmIdOf, isName ? operand : undefined);
    await listNewest(out, layoutFor(ip === undefined ? 'name' : 'ip'), limit, async function* (count) {
      yield* await service.history({ ip, vrf, vm_id, at, limit: count });
    });
    return 0;
  },
};

/** Reads --at. A date is sent without a time, so that the service searches that whole day. */
function atOf(input: Input): string | undefined {
  const time = input.time('at', 'past');
  return isDay(input.text('at') ?? '') ? time?.slice(0, 10) : time;
}
