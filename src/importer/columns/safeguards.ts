/*
 * Three things never happen by a guess, whatever the columns are taken to mean:
 *
 * - Rows with different hypervisors or UUIDs do not become one VM.
 * - A row does not get a free address if an unread column has its own address.
 * - A placeholder does not become an ID or a name.
 *
 * ippool's own exports, and the columns that the user has mapped, involve no guess.
 */

import type { Network } from '../../client/client.ts';
import {
  type ColumnChoice,
  columnTitleOf,
  type Fields,
  headingKeyOf,
  IGNORE,
  type InputColumn,
  isChoiceOf,
} from '../formats/columns.ts';
import { quotedExcerpt } from '../../base/input/file-error.ts';
import { isPlaceholder } from '../formats/placeholder.ts';
import { addressesWithin, networkIn } from '../formats/spelling.ts';
import type { InputRow } from '../formats/table.ts';
import { formatAddress, parseAddress } from '../../base/net/address.ts';
import { contains, parseCidr } from '../../base/net/cidr.ts';
import { isSameHostOrShortName } from '../../base/net/host-name.ts';
import { FREE } from './cells.ts';
import { mapFlag } from './choices.ts';
import { describePlace, type FileRows } from '../rows/file-rows.ts';
import type { TableLayout } from './layout.ts';
import type { StoredAllocations } from '../checks/stored-allocations.ts';

const NAMES = { vm_id: 'VM', hostname: 'host name', host: 'hypervisor', nic: 'NIC', mac: 'MAC' } as const;
const UUID_HEADING = /^(?:vm|instance|domain|guest|machine|system|smbios|bios)?(?:uu|gu)?id$/;
const HOST_ADDRESS_HEADING = /^(?:host|hypervisor|node)(?:ip|address|ipaddress)$/;
const UUID = /^\{?([\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})\}?$/i;

export type KnownNetwork = Pick<Network, 'id' | 'name' | 'cidr' | 'gateway'>;

/** Whether a cell of a sampled row has an address that may be the row's own. */
export type HasOwnAddress = (cell: string, row: number) => boolean;

/**
 * Whether a cell contains an address in the row's network, other than the network address and the gateway. If the network is unknown, any
 * address counts.
 */
export function hasOwnAddress(cell: string, network: string | undefined, networks: readonly KnownNetwork[]): boolean {
  const named = networksNamed(network, networks);
  const cidrs = [networkIn(network ?? '') ?? named.flatMap(({ cidr }) => parseCidr(cidr) ?? [])].flat();
  const shared = [...named.map(({ gateway }) => gateway), ...cidrs.map((it) => formatAddress(it.family, it.base))];
  return addressesWithin(cell).some((ip) => {
    const address = parseAddress(ip);
    return !shared.includes(ip) && (cidrs.length === 0 || cidrs.some((cidr) => address && contains(cidr, address)));
  });
}

function networksNamed<Known extends KnownNetwork>(text: unknown, networks: readonly Known[]): Known[] {
  return networks.filter(({ id, name, cidr }) => [id, name, cidr].some((each) => each === text));
}

/** The network that a row names. */
export function networkOfRow({ network, network_id, cidr, subnet }: Fields): string | undefined {
  return network ?? network_id ?? cidr ?? subnet;
}

export interface SafeguardOptions {
  readonly rows: FileRows;
  readonly layout: TableLayout;
  readonly choices: readonly ColumnChoice[];
  /** The index of the column that names hypervisors, even if it is not imported. */
  readonly hypervisor: number | undefined;
  readonly networks: readonly KnownNetwork[];
}

/** Checks the rows below one header. */
export class Safeguards {
  readonly #options: SafeguardOptions;
  /** The columns that the user has not mapped. */
  readonly #guessed: readonly InputColumn[];
  readonly #names: readonly (readonly [field: string, noun: string])[];
  readonly #vm: InputColumn | undefined;
  readonly #host: InputColumn | undefined;
  readonly #uuids: readonly InputColumn[];

  constructor(options: SafeguardOptions) {
    const { layout, choices, hypervisor } = options;
    this.#options = options;
    const isMapped = ({ heading, index }: InputColumn) => choices.some((choice) => isChoiceOf(choice, heading, index));
    const guessed = (this.#guessed = layout.isExport ? [] : layout.columns.filter((column) => !isMapped(column)));
    this.#names = Object.entries(NAMES).filter(([name]) => guessed.some(({ field }) => field === name));
    this.#vm = guessed.find(({ field }) => field === 'vm_id');
    this.#host =
      guessed.find(({ index }) => index === hypervisor) ??
      guessed.find(({ field, heading }) => field === undefined && HOST_ADDRESS_HEADING.test(headingKeyOf(heading)));
    // In Nautobot, the column `id` has the UUID of the address, not of the VM.
    const isUuid = (key: string) => UUID_HEADING.test(key) && !(layout.isNetBox && key === 'id');
    this.#uuids = guessed.filter(({ heading }) => isUuid(headingKeyOf(heading)));
  }

  /** Removes the placeholders among the names of a row, and notes each. */
  withoutPlaceholders(values: Fields, line: number): Fields {
    let left = values;
    for (const [field, noun] of this.#names) {
      const cell = values[field];
      // Keep `localhost` as the name of a hypervisor, because a hypervisor without a host name registers under it.
      if (cell === undefined || !isPlaceholder(cell) || (field === 'host' && cell.startsWith('localhost'))) continue;
      const reason = `without the ${noun} ${quotedExcerpt(cell)}, which is a placeholder`;
      this.#options.rows.noteChange(line, reason);
      // A row marked `reserved` or `unknown` must not look free to --skip-unnamed.
      const added = FREE.test(cell) || Object.keys(values).length === 1 ? {} : { status: 'used' };
      left = { ...added, ...Object.fromEntries(Object.entries(left).filter(([name]) => name !== field)) };
    }
    return left;
  }

  /** Refuses a row that is about to be imported, if that would be unsafe. */
  check(values: Fields, row: InputRow, line: number): void {
    this.#checkAddress(values, row, line);
    this.#checkVm(values, row, line);
  }

  #checkAddress(values: Fields, { cells }: InputRow, line: number): void {
    const { rows, networks } = this.#options;
    if (values.ip !== undefined || addressesWithin(values.prefix ?? '').length > 0) return;
    const unread = this.#guessed.find(({ field, isChosen, isJudged, index }) => {
      const cell = cells[index] ?? '';
      // Also check the column of host names, because an inventory may put the address to connect to there.
      const isUnread =
        field === undefined || field === 'vlan' ? !isChosen && !isJudged : field === 'hostname' && parseAddress(cell);
      return isUnread && hasOwnAddress(cell, networkOfRow(values), networks);
    });
    if (!unread) return;
    const name = values.vm_id ?? values.hostname ?? 'it';
    const problem = `${name} would get a new address, but has one under ${quotedExcerpt(columnTitleOf(unread))}`;
    rows.refuse(line, 'ip', `${problem}: add ${mapFlag(unread, 'ip')} or ${mapFlag(unread, IGNORE)}`);
  }

  #checkVm({ vm_id, vrf = '' }: Fields, { cells }: InputRow, line: number): void {
    const { rows } = this.#options;
    if (vm_id === undefined || !this.#vm) return;

    const cell = cells[this.#host?.index ?? -1] ?? '';
    // The hypervisor's column may instead hold the VM's own names, such as web.example.com or web-backup for the VM `web`. A name like
    // web-backup counts as the VM's own only if the column is not imported as `host`.
    const prefixes = this.#host?.field === 'host' ? [`${vm_id}.`] : [`${vm_id}.`, `${vm_id}-`];
    const isOwnName = prefixes.some((it) => `${cell}.`.toLowerCase().startsWith(it.toLowerCase()));
    const host = isPlaceholder(cell) || isOwnName ? undefined : cell;
    const uuid = this.#uuids.flatMap(({ index }) => UUID.exec(cells[index] ?? '')?.[1]?.toLowerCase() ?? [])[0];
    if (host === undefined && uuid === undefined) return;
    if (host !== undefined) rows.withGuessedVm.add(line);

    const key = `${vrf} ${vm_id}`;
    const first = rows.identities.get(key) ?? { line, host, uuid };
    // Remember the hypervisor's longest name for later comparisons, because a name without a domain matches any domain.
    const isFuller =
      host !== undefined && host.length > (first.host?.length ?? 0) && isSameHostOrShortName(host, first.host ?? host);
    rows.identities.set(key, { ...first, ...(isFuller && { line, host }), uuid: first.uuid ?? uuid });

    const place = () => describePlace(rows.placeOf(first.line));
    if (host !== undefined && first.host !== undefined && !isSameHostOrShortName(host, first.host)) {
      refuseNamesake(rows, line, `${quotedExcerpt(vm_id)} is on ${host} here, but on ${first.host} in ${place()}`);
    } else if (uuid !== undefined && uuid !== (first.uuid ?? uuid)) {
      refuseNamesake(rows, line, `${quotedExcerpt(vm_id)} has another UUID in ${place()}`);
    }
  }
}

/** Refuses the rows of a VM that the service has on another hypervisor, unless an address or a MAC shows that both are the same VM. */
export function checkAgainstStored(rows: FileRows, stored: StoredAllocations, networks: readonly Network[]): void {
  const suspects = new Map<number, { readonly vm_id: string; readonly problem: string }>();
  const recognized = new Set<string>();
  for (const { line, row } of rows.allocations.objects()) {
    if (typeof row.vm_id !== 'string') continue;
    const { vm_id, host, ip, mac } = row;
    const own = stored.ofVm(vm_id, row.vrf ?? vrfOfNetwork(row.network ?? row.cidr, networks));
    if ((ip ?? mac) === undefined || own.some((each) => each.ip === ip || each.mac === mac)) recognized.add(vm_id);

    if (typeof host !== 'string' || !rows.withGuessedVm.has(line)) continue;
    const other = own.find((each) => each.host !== undefined && !isSameHostOrShortName(each.host, host));
    const problem =
      other && `${quotedExcerpt(vm_id)} is on ${host} here, but ippool has it on ${other.host ?? ''}, with ${other.ip}`;
    if (problem) suspects.set(line, { vm_id, problem });
  }

  for (const [line, { vm_id, problem }] of suspects) if (!recognized.has(vm_id)) refuseNamesake(rows, line, problem);
}

/** Returns the VRF of the network that a row names, if only one VRF has it. The same ID in another VRF is another VM. */
function vrfOfNetwork(text: unknown, networks: readonly Network[]): string | undefined {
  const named = text ? networksNamed(text, networks) : [];
  return named.length === 1 ? named[0]?.vrf : undefined;
}

function refuseNamesake(rows: FileRows, line: number, problem: string): void {
  rows.refuse(line, 'vm_id', `${problem}: if these are two VMs, rename one in the file; otherwise correct the row`);
}
