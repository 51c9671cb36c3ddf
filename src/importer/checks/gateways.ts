import { ApiError, type NetworkAllocation, Unreachable } from '../../client/client.ts';
import type { Mention } from '../formats/mentions.ts';
import { addressIn } from '../formats/spelling.ts';
import { formatAddress } from '../../base/net/address.ts';
import { type Cidr, contains, firstHost, formatCidr, lastHost } from '../../base/net/cidr.ts';
import { parseRange, type Range } from '../../base/net/range.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { networkWordsOf, routerAdviceOf, type RouterAllocation } from '../../base/remedy.ts';
import { quotedExcerpt, type Warn } from '../../base/input/file-error.ts';
import { mapFlag } from '../columns/choices.ts';
import { OF_ROUTER, saysAny } from '../columns/range-ends.ts';
import type { InputColumn } from '../formats/columns.ts';
import type { FileRows, PossibleRouter } from '../rows/file-rows.ts';
import type { ImportClient } from '../requests/import-run.ts';
import type { Totals } from '../requests/totals.ts';
import { requestedRangeOf } from './overlapping-rows.ts';

/** A new network without a gateway, or a network that does not have the gateway of the file. */
export interface GatewayGap {
  readonly cidr: Cidr;
  readonly vrf: string | undefined;
  /** The gateway that the file names. */
  readonly gateway?: string | undefined;
}

/** An unread column that may have a network's gateway, because it has only one address of that network. */
interface GatewayColumn {
  readonly column: InputColumn;
  readonly ip: string;
}

/** A row with one address. */
interface Listed extends RouterAllocation {
  readonly vrf: string;
}

const ROUTER_NAME = /router|gateway|firewall|sense|(?<![a-z])(?:fw|gw|rtr)(?![a-z])/i;

/**
 * Finds the gateway of a new network that has none of its own, and notes where it comes from. It must be the only one that the file names
 * in that network. A gateway cannot be allocated, so it goes into `vmGateways` if setting it would refuse a row.
 */
export function gatewayFinder(rows: FileRows): (cidr: Cidr, line: number) => string | undefined {
  const mentioned = (label: Mention['gateway']) =>
    rows.mentions.filter(({ gateway }) => gateway === label).map(({ range }) => range);
  const named = [...mentioned('plain'), ...[...rows.gateways].flatMap((ip) => parseRange(ip) ?? [])];
  const qualified = mentioned('qualified');
  let owned: readonly Range[] | undefined;
  return (cidr, line) => {
    const low = firstHost(cidr);
    const high = lastHost(cidr);
    const inside = named.filter(({ family, first }) => family === cidr.family && low <= first && first <= high);
    // Only its address tells a `Lab gateway` from a `Zigbee gateway`.
    const atEdge = qualified.filter(({ family, first }) => family === cidr.family && (first === low || first === high));
    const [value, other] = new Set((inside.length > 0 ? inside : atEdge).map(({ first }) => first));
    if (value === undefined || other !== undefined) return undefined;
    owned ??= ownedRangesOf(rows);
    const isOwned = owned.some(({ family, first, last }) => family === cidr.family && first <= value && value <= last);
    const gateway = formatAddress(cidr.family, value);
    const reason = `the network ${formatCidr(cidr)} gets the gateway ${gateway}, which the file names elsewhere`;
    if (isOwned) rows.vmGateways.add(gateway);
    else rows.changed.push({ list: 'networks', line, reason });
    return gateway;
  };
}

/** The ranges of a file, and the addresses of its VMs. Any other row at a gateway is merely left out. */
function ownedRangesOf({ allocations }: FileRows): Range[] {
  return allocations.flatMap(
    ({ row }) => requestedRangeOf(row) ?? (row.vm_id ? parseRange(String(row.ip)) : undefined) ?? [],
  );
}

/** Says how to set each gateway, and notes in `rows` which of the file's addresses may be the router's. */
export function warnOfGateways(rows: FileRows, gaps: readonly GatewayGap[], checked: Totals, warn: Warn): void {
  const listed = gaps.length === 0 ? [] : rowsWith(rows, checked, new Set(gaps.flatMap(candidatesOf)));
  const warnings = new Set<string>();
  for (const gap of gaps) {
    const { vrf, gateway } = gap;
    const cidr = formatCidr(gap.cidr);
    const columns = gateway === undefined ? gatewayColumnsOf(gap.cidr, rows) : [];
    const named = columns.filter(({ column }) => saysAny(column.heading, OF_ROUTER));

    // A column never adds a candidate, because the advice releases the address. If it is called a gateway, it rules out the others.
    const found = candidatesOf(gap)
      .filter((ip) => named.length === 0 || named.some((each) => each.ip === ip))
      .flatMap((ip) => listed.filter((row) => row.ip === ip && (row.vrf === '' || row.vrf === (vrf ?? DEFAULT_VRF))));
    const router =
      found.find(({ vm_id, hostname, description }) => ROUTER_NAME.test(`${vm_id} ${hostname} ${description}`)) ??
      found.find(({ vm_id }) => vm_id === '' || gateway !== undefined);

    const flag = flagAdviceOf(named.length > 0 ? named : columns);
    const remedy = `${flag}set it with ippool network update ${networkWordsOf(cidr, vrf)} --gateway ${gateway ?? 'ADDRESS'}`;
    const problem =
      gateway === undefined
        ? `The file names no gateway for the new network ${cidr}`
        : `The file's gateway ${gateway} is ${rows.vmGateways.has(gateway) ? 'not set, because a VM or a range has that address' : 'not that of the existing network'}`;
    const warning = `${problem}: ${remedy}`;
    if (warnings.has(warning)) continue;
    warnings.add(warning);
    warn(warning);
    if (router) rows.routers.push({ ...router, cidr, vrf: vrf ?? DEFAULT_VRF, warning });
  }
}

function gatewayColumnsOf(cidr: Cidr, { unreadSettings, possibleGatewayColumns }: FileRows): GatewayColumn[] {
  const addresses = new Map<InputColumn, Set<string>>();
  for (const { column, range } of unreadSettings) {
    const { family, first, last } = range;
    if (!possibleGatewayColumns.has(column) || first !== last || !contains(cidr, { family, value: first })) {
      continue;
    }
    addresses.set(column, (addresses.get(column) ?? new Set<string>()).add(formatAddress(family, first)));
  }

  return [...addresses].flatMap(([column, [ip = '', other]]) => (other === undefined ? { column, ip } : []));
}

/** Offers --map, and names the column if there is only one. */
function flagAdviceOf([first, second]: readonly GatewayColumn[]): string {
  if (!first) return '';
  if (second) return "if a column has it, add --map 'HEADING=gateway', or after the import ";
  return `if ${quotedExcerpt(first.column.heading)} has it, add ${mapFlag(first.column, 'gateway')}, or after the import `;
}

/**
 * A gateway cannot be allocated, so this prints the commands that turn each imported router into a reservation. Call it only after a
 * successful import, because the commands release whatever has the address.
 */
export async function adviseOnRouters({ routers }: FileRows, client: ImportClient, warn: Warn): Promise<void> {
  for (const router of routers) {
    const { cidr, vrf } = router;
    try {
      const { id } = await client.networks.get(cidr, { vrf });
      if (await allocationOfRouter(client, id, router)) {
        warn(routerAdviceOf(router, cidr, vrf));
      }
    } catch (error) {
      // The file is imported, and the earlier warning has already said how to set the gateway.
      if (!(error instanceof ApiError || error instanceof Unreachable)) throw error;
    }
  }
}

/** Returns the allocation at the router's address, but only if it is the one that the file's row describes. */
export async function allocationOfRouter(
  client: ImportClient,
  network: string,
  { ip, vm_id, hostname, description }: PossibleRouter,
): Promise<NetworkAllocation | undefined> {
  for await (const found of client.allocations.list({ network, ip })) {
    if (found.end_ip !== undefined || (found.vm_id ?? '') !== vm_id) continue;
    if (vm_id !== '' || (found.hostname === hostname && found.description === description)) return found;
  }
  return undefined;
}

/** The addresses that the router may have. */
function candidatesOf({ cidr, gateway }: GatewayGap): string[] {
  if (gateway !== undefined) return [gateway];
  return [firstHost(cidr), lastHost(cidr)].map((value) => formatAddress(cidr.family, value));
}

/** Returns the rows that have one of the addresses, and that the service will take. */
function rowsWith({ allocations }: FileRows, { refused, leftOut }: Totals, addresses: ReadonlySet<string>): Listed[] {
  const omitted = new Set([...refused, ...leftOut].flatMap(({ list, line }) => (list === 'allocations' ? line : [])));
  const textOf = (value: unknown) => (typeof value === 'string' ? value : '');
  return allocations.flatMap(({ line, row }) => {
    if ((row.end_ip ?? row.prefix) !== undefined || (row.count ?? 1) !== 1) return [];
    const ip = addressIn(textOf(row.ip)) ?? '';
    if (!addresses.has(ip) || omitted.has(line)) return [];
    const { vrf, vm_id, hostname, description } = row;
    return { ip, vrf: textOf(vrf), vm_id: textOf(vm_id), hostname: textOf(hostname), description: textOf(description) };
  });
}
