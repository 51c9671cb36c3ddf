import type { LastSeen } from '../../api/schemas/sightings.ts';
import type { NetworkAllocation } from '../../client/client.ts';
import { formatAddress, parseAddress } from '../../base/net/address.ts';
import { metadataFacts, nameFacts } from '../flags/metadata.ts';
import { shortAge } from '../output/age.ts';
import type { ListLayout, OutputColumn } from '../output/table.ts';
import { shortColumnsOf, VM_WIDTH } from './short-list.ts';
import { LABELS_COLUMN, VRF_COLUMN } from './network-columns.ts';
import { fullTitleOf } from '../../api/wording/network-title.ts';
import type { Context } from '../command.ts';

// How the command line shows an allocation.

/** Formats an allocation as its address, range, or prefix. */
export function formatSpan({ prefix, ip, end_ip }: NetworkAllocation): string {
  return prefix ?? (end_ip === undefined ? ip : `${ip}-${end_ip}`);
}

/** Expands a range into its addresses, because scripts loop over them. A prefix is not expanded. */
export function expandAddresses({ prefix, ip, count }: NetworkAllocation): string[] {
  const first = parseAddress(ip);
  if (prefix !== undefined || !first) return [prefix ?? ip];
  return Array.from({ length: Number(count) }, (_, at) => formatAddress(first.family, first.value + BigInt(at)));
}

export async function printAllocation(context: Context, allocation: NetworkAllocation, title: string): Promise<void> {
  await context.out.value(allocation, title, await allocationFactsOf(context, allocation));
}

export async function allocationFactsOf(
  { out, client }: Context,
  allocation: NetworkAllocation,
): Promise<[string, string | undefined][]> {
  const { ip, end_ip, prefix, vrf, status, host, missing_since, network_id } = allocation;
  const network = out.isForPeople ? await (await client()).networks.get(network_id).catch(() => undefined) : undefined;
  return [
    ['ID', allocation.id],
    ['Network ID', network ? '' : network_id],
    ['Network', network ? fullTitleOf(network) : allocation.network],
    ['VRF', vrf === 'default' ? '' : vrf],
    ['Prefix', prefix],
    end_ip === undefined ? ['IP', ip] : ['IP Range', prefix === undefined ? `${ip} - ${end_ip}` : ''],
    ['Subnet', allocation.subnet],
    ['Gateway', allocation.gateway ?? undefined],
    ...metadataFacts(allocation),
    ['Status', status === 'allocated' ? '' : status],
    ['VM', formatOwner(allocation)],
    ['Hostname', allocation.hostname],
    ...nameFacts(allocation),
    ['MAC', allocation.mac ?? undefined],
    ['Description', allocation.description],
    ['Tags', allocation.tags.join(', ')],
    ['Expires', allocation.expires_at ?? undefined],
    lastSeenFact(allocation.last_seen),
    [
      out.isForPeople ? 'VM not found' : 'Missing',
      missing_since && `since ${secondOf(missing_since)}${host ? ` on ${host}` : ''}; the address may have leaked`,
    ],
  ];
}

export function lastSeenFact(seen: LastSeen | undefined): [string, string | undefined] {
  return [
    'Last seen',
    seen &&
      `${secondOf(seen.at)} with ${seen.expected ? '' : 'the unexpected MAC '}${seen.mac}, by ${seen.host}${seen.conflict_accepted ? ' (an accepted conflict)' : ''}`,
  ];
}

/** Formats the owner as `vm-1`, or as `vm-1/eth1` if the NIC has a name. */
export function formatOwner({ vm_id, nic }: { readonly vm_id: string | null; readonly nic: string }): string {
  return `${vm_id ?? ''}${nic === '' ? '' : `/${nic}`}`;
}

/** Like {@link formatOwner}, but prefers the host name. For a terminal. */
export function formatOwnerName({
  vm_id,
  nic,
  hostname,
}: Pick<NetworkAllocation, 'vm_id' | 'nic' | 'hostname'>): string {
  return formatOwner({ vm_id: hostname || vm_id, nic });
}

export const ALLOCATIONS: ListLayout<NetworkAllocation> = {
  none: 'No allocations found.',
  nameOf: ({ id }) => id,
  columns: [
    // The address is dimmed too, because a narrow terminal may drop the status column.
    {
      name: 'ip',
      head: 'IP',
      rank: 1,
      cell: formatSpan,
      color: ({ status }) => (status === 'allocated' ? undefined : 'dim'),
    },
    // The minimum width fits the ID of an IPv4 allocation.
    { name: 'id', head: 'ID', rank: 3, shrinksTo: 17, cell: ({ id }) => id },
    { name: 'vm_id', head: 'VM', rank: 2, shrinksTo: VM_WIDTH, cell: formatOwner, exact: ({ vm_id }) => vm_id ?? '' },
    { name: 'hostname', head: 'Hostname', rank: 4, shrinksTo: 16, cell: ({ hostname }) => hostname },
    {
      name: 'network',
      head: 'Network',
      rank: 5,
      cell: ({ network }) => network,
      named: (row, names) => names.describe(row.network_id, row.network),
    },
    { ...VRF_COLUMN, rank: 7 },
    {
      name: 'status',
      head: 'Status',
      rank: 6,
      cell: ({ status }) => status,
      color: ({ status }) => (status === 'allocated' ? 'green' : 'dim'),
    },
    { name: 'mac', head: 'MAC', rank: 10, cell: ({ mac }) => mac ?? '' },
    {
      name: 'allocated_at',
      head: 'Allocated',
      rank: 12,
      cell: ({ allocated_at }) => minuteOf(allocated_at),
      exact: ({ allocated_at }) => allocated_at,
    },
    {
      name: 'expires_at',
      head: 'Expires',
      rank: 8,
      cell: ({ expires_at }) => minuteOf(expires_at),
      exact: ({ expires_at }) => expires_at ?? '',
    },
    { name: 'tags', head: 'Tags', rank: 11, shrinksTo: 10, cell: ({ tags }) => tags.join(',') },
    { name: 'description', head: 'Description', rank: 9, shrinksTo: 20, cell: ({ description }) => description },
  ],
};

/** Adds the columns for `list --seen`. They are not part of {@link ALLOCATIONS}, because scripts rely on its column positions. */
export const SEEN_ALLOCATIONS: ListLayout<NetworkAllocation> = {
  ...ALLOCATIONS,
  columns: [
    ...ALLOCATIONS.columns.slice(0, -1),
    {
      name: 'last_seen',
      head: 'Seen',
      rank: 2,
      cell: ({ last_seen }) => minuteOf(last_seen?.at ?? null),
      exact: ({ last_seen }) => last_seen?.at ?? '',
    },
    {
      name: 'seen_mac',
      head: 'Seen MAC',
      rank: 2,
      cell: ({ last_seen }) => last_seen?.mac ?? '',
      color: ({ last_seen }) => (last_seen?.expected === false ? 'red' : undefined),
    },
    ...ALLOCATIONS.columns.slice(-1),
  ],
};

/** Replaces the column `last_seen` in a terminal. An address that was never seen sorts first, because it is the most likely leak. */
const SEEN_AGO: OutputColumn<NetworkAllocation> = {
  name: 'seen',
  head: 'Last seen',
  rank: 2,
  cell: ({ last_seen }) =>
    last_seen ? `${shortAge(Math.max(0, Date.now() - Date.parse(last_seen.at)))} ago` : 'never',
  exact: ({ last_seen }) => last_seen?.at ?? '0',
};

/** Adds the short table that `list` shows in a terminal. The columns of `--seen` stay in it, because the user has asked for them. */
export function withShortTable(listed: ListLayout<NetworkAllocation>): ListLayout<NetworkAllocation> {
  const short = shortColumnsOf<NetworkAllocation>({
    name: ({ hostname, vm_id, description }) => hostname || (vm_id ?? description),
    vmid: ({ proxmox_vmid }) => proxmox_vmid,
    addresses: (allocation) => [formatSpan(allocation)],
    vrfs: ({ vrf }) => [vrf],
    host: ({ host }) => host,
    state: ({ status, last_seen, missing_since, migrating_to }) => {
      if (status !== 'allocated') return status;
      if (last_seen?.conflict_with !== undefined && !last_seen.conflict_accepted) return 'conflict';
      if (missing_since !== undefined) return 'missing';
      if (migrating_to !== undefined) return 'migrating';
      return last_seen?.conflict_accepted ? 'accepted' : status;
    },
    since: ({ allocated_at }) => allocated_at,
  });
  const seen = listed.columns.flatMap((column) => (column.name === 'seen_mac' ? [SEEN_AGO, column] : []));
  const others = listed.columns.filter(({ name }) => !['ip', 'hostname', 'vrf', 'status', 'seen_mac'].includes(name));
  return { ...listed, terminal: { usual: [...short, ...seen], others: [...others, LABELS_COLUMN] } };
}

/** Shortens a time to the form `2026-01-31T12:00Z`. The result has no space, so awk sees one field. */
export function minuteOf(time: string | null): string {
  return time === null ? '' : `${time.slice(0, 16)}Z`;
}

/** Removes the milliseconds from a time. */
export function secondOf(time: string): string {
  return time.replace(/\.\d+Z$/, 'Z');
}
