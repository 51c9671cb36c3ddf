import type { Client, Reservation } from '../../client/client.ts';
import { PoolError } from '../../base/errors.ts';
import { contains, parseCidr } from '../../base/net/cidr.ts';
import { formatRange, parseRange, RANGE_RULE } from '../../base/net/range.ts';
import { formatOwner, minuteOf } from '../views/allocation.ts';
import { type Command, type Context, NETWORK_FLAG, VRF_FLAG } from '../command.ts';
import { defined, type Input, flagError } from '../parse/input.ts';
import { IGNORE_FLAG, removeEach } from '../actions/remove.ts';
import type { ListLayout } from '../output/table.ts';
import { viewFlags } from '../output/view.ts';
import { VM_WIDTH } from '../views/short-list.ts';
import { NETWORK_COLUMN } from '../views/network-columns.ts';

/** A reservation as the command line shows it. */
type Row = Reservation & { readonly network: string };

const RESERVATIONS: ListLayout<Row> = {
  none: 'No reservations found.',
  nameOf: ({ id }) => id,
  columns: [
    { name: 'range', head: 'Range', rank: 1, cell: ({ range }) => range },
    { name: 'id', head: 'ID', rank: 2, cell: ({ id }) => id },
    NETWORK_COLUMN,
    { name: 'vm_id', head: 'VM', rank: 5, shrinksTo: VM_WIDTH, cell: formatOwner, exact: ({ vm_id }) => vm_id ?? '' },
    {
      name: 'expires_at',
      head: 'Expires',
      rank: 6,
      cell: ({ expires_at }) => minuteOf(expires_at),
      exact: ({ expires_at }) => expires_at ?? '',
    },
    { name: 'reason', head: 'Reason', rank: 3, shrinksTo: 20, cell: ({ reason }) => reason },
  ],
};

export const reservationAdd: Command = {
  words: 'reservation add',
  aliases: ['reservation create', 'reserve'],
  group: 'Networks',
  operand: '<range>',
  help: 'Reserve addresses so that they are not allocated',
  flags: [
    { ...NETWORK_FLAG, help: 'Network (default: the one that contains the range)' },
    VRF_FLAG,
    { name: 'reason', short: 'd', kind: 'text', help: 'Reason for the reservation' },
    { name: 'owner', kind: 'text', help: 'Responsible person or team' },
    { name: 'vm', kind: 'text', help: 'VM that gets an address from the range' },
    { name: 'nic', kind: 'text', help: 'With --vm: only for this NIC (default: any)' },
    { name: 'ttl', short: 'T', kind: 'text', help: 'Expire after this long: seconds, 90m, 12h, 7d (default: never)' },
    { name: 'until', kind: 'text', help: 'Expire at this time: RFC 3339, a date, or 7d for 7 days from now' },
  ],
  examples: ['reservation add 10.1.0.10-10.1.0.20 --reason printers', 'reservation add 10.1.0.7 --vm vm-4711 --ttl 7d'],
  takesOnlyVmIds: true,
  run: async ({ input, out, client }) => {
    const range = input.operand ?? '';
    const request = defined({
      range,
      reason: input.text('reason') ?? '',
      owner: input.text('owner'),
      vm_id: input.text('vm'),
      nic: input.text('nic'),
      expires_at: endOf(input),
    });
    const vrf = input.text('vrf');
    const service = await client();
    const network = input.text('network') ?? (await networkWith(service, range, vrf));
    const reservation = await service.networks.reserve(network, request, { vrf });
    const { id, reason, vm_id, expires_at } = reservation;
    await out.value(reservation, `${reservation.range} reserved successfully`, [
      ['ID', id],
      ['Reason', reason],
      ['Owner', reservation.owner],
      ['VM', vm_id ?? ''],
      ['Expires', expires_at ?? ''],
    ]);
    return 0;
  },
};

export const reservationList: Command = {
  words: 'reservation list',
  aliases: ['reservation ls', 'reservations'],
  group: 'Networks',
  help: 'List reservations',
  flags: [{ ...NETWORK_FLAG, help: 'Only in this network' }, ...viewFlags(RESERVATIONS.columns)],
  examples: ['reservation list -n vms'],
  missingFolder: 'empty',
  run: async (context) => {
    await context.out.list(await reservationsOf(context), RESERVATIONS);
    return 0;
  },
};

export const reservationDelete: Command = {
  words: 'reservation delete',
  aliases: ['reservation rm', 'reservation remove'],
  group: 'Networks',
  operand: '<id>...',
  help: 'Delete reservations by ID or exact range',
  flags: [{ ...NETWORK_FLAG, help: 'Only in this network' }, IGNORE_FLAG],
  examples: ['reservation delete 10.1.0.10-10.1.0.20'],
  run: async (context) => {
    const { networks } = await context.client();
    return removeEach(context, ['Reservation', 'deleted'], async () => {
      const known = await reservationsOf(context);
      return context.input.operands.map((name) => ({
        name,
        remove: async () => {
          const { network_id, id } = withName(name, known);
          await networks.unreserve(network_id, id);
        },
      }));
    });
  },
};

/** @throws PoolError `reservation_not_found`, or `usage` if several reservations have the same range */
function withName(name: string, known: readonly Row[]): Row {
  const written = parseRange(name);
  const same = written && formatRange(written);
  const matches = known.filter(({ id, range }) => id === name || range === same);
  const [found, second] = matches;
  if (!found) {
    throw new PoolError('reservation_not_found', `Reservation ${name} not found: see ippool reservation list`);
  }
  if (matches.some(({ network_id }) => network_id !== found.network_id)) {
    throw flagError('network', `is required, because several networks have the reservation ${name}; or use its ID`);
  }
  if (second) {
    const choices = matches.map(({ id, reason }) => `${id} (${reason})`).join(', ');
    throw new PoolError('usage', `${name} has several reservations. Name one by its ID: ${choices}`);
  }
  return found;
}

function endOf(input: Input): string | undefined {
  const ttl = input.seconds('ttl');
  const until = input.time('until', 'future');
  if (ttl !== undefined && until !== undefined) throw flagError('until', 'cannot be combined with --ttl');
  return ttl === undefined ? until : new Date(Date.now() + ttl * 1000).toISOString();
}

async function reservationsOf({ input, client }: Context): Promise<Row[]> {
  const network = input.text('network');
  const { networks } = await client();
  const rows: Row[] = [];
  for (const { id, cidr } of network === undefined ? await networks.list() : [await networks.get(network)]) {
    for (const reservation of await networks.reservations(id)) rows.push({ ...reservation, network: cidr });
  }
  return rows;
}

/** Returns the ID of the network that contains a range's first address. Throws unless there is exactly one. */
async function networkWith(client: Client, text: string, vrf: string | undefined): Promise<string> {
  const range = parseRange(text);
  if (!range) throw new PoolError('usage', `${text} is not ${RANGE_RULE}`, { field: '<range>' });
  const found = (await client.networks.list({ vrf })).filter(({ cidr }) => {
    const network = parseCidr(cidr);
    return network && contains(network, { family: range.family, value: range.first });
  });
  const [first, second] = found;
  if (!first) throw new PoolError('network_not_found', `No network contains ${text}: see ippool network list`);
  if (second) {
    throw flagError('network', `is required, because ${found.map(({ id }) => id).join(' and ')} contain ${text}`);
  }
  return first.id;
}
