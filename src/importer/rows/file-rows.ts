import type { RouterAllocation } from '../../base/remedy.ts';
import type { InputColumn } from '../formats/columns.ts';
import type { Mention } from '../formats/mentions.ts';
import type { Passage } from '../formats/whole-text.ts';
import { type Cidr, formatCidr } from '../../base/net/cidr.ts';
import type { Range } from '../../base/net/range.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { RowList } from './row-list.ts';
import type { RefusedRow, RowNote } from '../requests/totals.ts';

export type RowListName = 'networks' | 'allocations';

/** A row is `free` if it says that its addresses are not in use, and `layout` if it has no data, like a total. */
type SkippedKind = 'free' | 'layout';

/** The result of converting a table row: a request, or the reason why the row is skipped or invalid. */
export type Converted =
  | { readonly item: Readonly<Record<string, unknown>>; readonly changes: readonly string[] }
  | { readonly skipped: string; readonly kind?: SkippedKind }
  | {
      readonly invalid: string;
      readonly field: string;
      /** The addresses that the row has all the same, as far as they can be made out. */
      readonly used?: readonly Range[];
    };

/** A network that a file mentions beside its addresses, in a title, a netmask, or a subnet. */
export interface ImpliedNetwork {
  readonly line: number;
  readonly cidr: Cidr;
  readonly vrf?: string | undefined;
  readonly gateway?: string | undefined;
  /** Whether it is one of several in a text. It then gives way to any network that overlaps it, without a warning. */
  readonly isTentative?: boolean | undefined;
}

/** A network of the service or of the file. */
export interface NetworkOfImport {
  /** The ID, if the service has the network. */
  readonly id?: string;
  /** The index among the file's networks, if the file has the network. */
  readonly index?: number;
  readonly name?: unknown;
  readonly vlan?: unknown;
  readonly cidr: Cidr;
  readonly vrf: unknown;
  readonly gateway: unknown;
  /** The ranges of a point-to-point network. Its CIDR may be much wider than they are, and cover the networks of other VRFs. */
  readonly ranges?: readonly Range[];
}

/** Returns a key that is the same for a stored network and for the file's row of it. */
export function vrfAndCidrOf({ cidr, vrf = DEFAULT_VRF }: Pick<NetworkOfImport, 'cidr' | 'vrf'>): string {
  return `${String(vrf)} ${formatCidr(cidr)}`;
}

/** A row of the file that may be the router of a network whose gateway is missing or different. */
export interface PossibleRouter extends RouterAllocation {
  readonly cidr: string;
  readonly vrf: string;
  /** The warning that has been given about it. */
  readonly warning: string;
}

/** What a row says about its range that has no owner. */
export interface BareRange {
  readonly isInUse: boolean;
  readonly isDynamic: boolean;
}

/** The position of a row in the file. */
export interface RowPosition {
  readonly sheet?: string;
  readonly line: number;
}

/**
 * All requests of a file, and notes on the rows that are changed or left out. A workbook's lines are numbered continuously across
 * sheets.
 */
export class FileRows {
  readonly networks = new RowList();
  readonly allocations = new RowList();
  /** The ranges to reserve; see checks/reservations.ts. */
  readonly reservations = new RowList();
  /** The notes that report those reservations. */
  readonly reserved: RowNote[] = [];
  readonly leftOut: RowNote[] = [];
  /** The rows that are imported with changes. */
  readonly changed: RowNote[] = [];
  /** Rows that cannot be turned into a request. */
  readonly invalid: RefusedRow[] = [];
  /** The rows that safeguards.ts has refused. They stop the import of any file, except with --no-strict. */
  readonly unsafe: RefusedRow[] = [];
  /** Whether ippool has written the file. */
  isExport = false;
  /** Whether the file has ippool's own headings or JSON, so that an invalid row stops the import. */
  hasOwnFormat = false;
  /** The lines whose allocations are all stored already. */
  readonly existing = new Set<number>();
  /** Fields that come from columns whose meaning is a guess. */
  readonly guessed = new Set<string>();
  /** The indexes of the allocations that are the second address of their row. A row is still useful without its second address. */
  readonly seconds = new Set<number>();
  /** The lines with a range that has no owner, and so may merely describe a network. */
  readonly bareRanges = new Map<number, BareRange>();
  /** The fields that each line inherits from merged cells above it. A value such as a unique name may be valid only for the first row. */
  readonly merged = new Map<number, readonly string[]>();
  /** The gateways that rows name without their network. */
  readonly gateways = new Set<string>();
  /** The gateways in the text that a row gives to a VM or a range. */
  readonly vmGateways = new Set<string>();
  readonly routers: PossibleRouter[] = [];
  /** The cells of a column of VLANs in a table of addresses; see vlans.ts. */
  readonly vlans = new RowList();
  /** The addresses in titles, skipped tables, and options. Unlike the rest of the text, they may give a network its gateway. */
  readonly mentions: Mention[] = [];
  /** The dynamic ranges of DHCP servers, and the addresses of rows that may be left out. They count as in use even if they fill a network. */
  readonly inUse: Mention[] = [];
  /** The dynamic ranges in `inUse`, each with the note to show if it is not reserved. */
  readonly dynamicRanges = new Map<Mention, RowNote>();
  /** The addresses that unread-settings.ts has found in columns. The text of each is its heading. */
  readonly unreadSettings: (Mention & { readonly column: InputColumn })[] = [];
  /** Those of the columns that the user could map to the gateway. */
  readonly possibleGatewayColumns = new Set<InputColumn>();
  /** The text for unused-addresses.ts, which can be iterated once; undefined for an export of ippool. */
  wholeText: Iterable<Passage> | undefined;
  /** The notes on addresses that are only mentioned, and are not reserved. */
  readonly unused = new Map<RowNote, { readonly isInKeptRow: boolean }>();
  /** The kinds of the skipped rows, by their lines. */
  readonly skipped = new Map<number, SkippedKind>();
  /** The CIDRs among the mentions that a title gives as networks. */
  readonly titledNetworks = new Set<string>();
  /** The networks implied by the prefix lengths of addresses, by first address. They are only suggested, never added automatically. */
  readonly prefixes = new Map<bigint, Cidr>();
  /** The addresses that the service has found in no network, by their lines. */
  readonly outsideNetworks = new Map<number, string>();
  /** The notes on the rows that are left out because the service has not found their network. */
  readonly withoutNetwork = new Set<RowNote>();
  /** The networks that would hold the addresses outside networks. */
  suggestedNetworks: readonly string[] = [];
  /** The lines that have the name of a VM, but no host name. */
  readonly withoutHostname = new Set<number>();
  /** The lines of a sheet that name a hypervisor. */
  readonly withHypervisor = new Set<number>();
  /** The lines that name a hypervisor, and whose VM may have the same name as a different VM. */
  readonly withGuessedVm = new Set<number>();
  /** The hypervisor and the UUID of each VM, with its first line. */
  readonly identities = new Map<string, { line: number; host: string | undefined; uuid: string | undefined }>();
  /** Whether a table has the names of VMs, as opposed to IDs that were chosen for ippool. */
  hasVmNames = false;
  /** The VM names that are not valid IDs. */
  readonly invalidNames = new Set<string>();
  /** Values under a heading such as `Network` that may be a bridge or a port group, instead of a network of ippool. */
  readonly possibleBridges = new Set<unknown>();
  /** The lines that have several addresses in one cell. */
  readonly withAddressList = new Set<number>();
  /** The lines of VMs that stop the import if their address is taken, because only the user can decide who keeps it. */
  readonly conflicting = new Set<number>();
  /** Whether some columns are mapped to individual labels, in which case an allocation keeps its other labels. */
  hasLabelColumns = false;
  readonly #waitingSeconds = new RowList();
  readonly #implied = new Map<string, ImpliedNetwork>();
  readonly #sheets: { readonly sheet: string; readonly offset: number }[] = [];

  get implied(): ImpliedNetwork[] {
    return [...this.#implied.values()];
  }

  add(list: RowListName, line: number, row: Converted): void {
    if ('skipped' in row) {
      this.leftOut.push({ list, line, reason: row.skipped });
      if (row.kind) this.skipped.set(line, row.kind);
    } else if ('invalid' in row) {
      this.invalid.push({ list, line, reason: row.invalid, field: row.field, code: 'invalid_request' });
      for (const range of row.used ?? []) this.noteInUse(line, range);
    } else {
      this[list].add(line, row.item);
      for (const reason of row.changes) this.changed.push({ list, line, reason });
    }
  }

  noteChange(line: number, reason: string): void {
    this.changed.push({ list: 'allocations', line, reason });
  }

  /** Removes a row, and notes why. A row that loses only its second address counts as changed. */
  leaveOut(list: RowListName, index: number, reason: string): RowNote {
    const note = { list, line: this[list].lineOf(index), reason };
    if (list === 'allocations' && this.seconds.has(index)) {
      const { ip } = this.allocations.at(index) as { ip: string };
      this.noteChange(note.line, `without its second address ${ip}: ${reason}`);
    } else {
      this.leftOut.push(note);
    }
    this[list].remove(index);
    return note;
  }

  noteInUse(line: number, range: Range): Mention {
    const mention = { line, range, text: '' };
    this.inUse.push(mention);
    return mention;
  }

  addDynamicRange(line: number, range: Range, reason: string): void {
    const note = { list: 'allocations', line, reason } as const;
    this.leftOut.push(note);
    this.dynamicRanges.set(this.noteInUse(line, range), note);
  }

  refuse(line: number, field: string, reason: string): void {
    this.unsafe.push({ list: 'allocations', line, reason, field, code: 'invalid_request' });
  }

  /** Leaves out the rows that would otherwise stop the import as unsafe. */
  leaveOutUnsafe(): void {
    const lines = new Set(this.unsafe.map(({ line }) => line));
    for (const { index, line } of this.allocations.objects()) if (lines.has(line)) this.allocations.remove(index);
    for (const { list, line, reason } of this.unsafe.splice(0)) this.leftOut.push({ list, line, reason });
  }

  /** Keeps the second address of a row for {@link appendSeconds}. The row's other notes were already recorded with its first address. */
  addSecond(line: number, row: Converted): void {
    if ('item' in row) {
      this.#waitingSeconds.add(line, row.item);
    } else if ('invalid' in row) {
      this.noteChange(line, `without its second address: ${row.invalid}`);
      for (const range of row.used ?? []) this.noteInUse(line, range);
    }
  }

  /** Adds the second addresses after all first addresses, so that an address that is also another row's first address goes to that row. */
  appendSeconds(): void {
    const waiting = this.#waitingSeconds;
    for (const { index, line, row } of waiting.objects()) {
      this.seconds.add(this.allocations.add(line, row));
      waiting.remove(index);
    }
  }

  /** Records a network that the file implies. If it is mentioned with several gateways, the first one wins. */
  imply(network: ImpliedNetwork): void {
    const { family, base, prefixLength } = network.cidr;
    const key = `${network.vrf ?? ''} ${family} ${base}/${prefixLength}`;
    const known = this.#implied.get(key) ?? network;
    this.#implied.set(key, {
      ...known,
      gateway: known.gateway ?? network.gateway,
      isTentative: known.isTentative && network.isTentative,
    });
  }

  /** @param offset the number of lines in earlier sheets */
  mention(mentions: readonly Mention[], offset = 0): void {
    for (const each of mentions) this.mentions.push({ ...each, line: offset + each.line });
  }

  /** Adds an implied network to the rows. */
  addNetwork({ line, cidr, vrf, gateway }: ImpliedNetwork): void {
    this.networks.add(line, { cidr: formatCidr(cidr), vrf, gateway });
  }

  /** @param offset the number of lines in earlier sheets */
  beginSheet(sheet: string, offset: number): void {
    this.#sheets.push({ sheet, offset });
  }

  placeOf(line: number): RowPosition {
    const found = this.#sheets.findLast(({ offset }) => offset < line);
    return found ? { sheet: found.sheet, line: line - found.offset } : { line };
  }
}

/** `line 3`, `line 3 of sheet "Office"`, or `line 3 and 29 more`. */
export function describePlace({ sheet, line, more }: RowPosition & { readonly more?: number }): string {
  const place = sheet === undefined ? `line ${line}` : `line ${line} of sheet "${sheet}"`;
  return more === undefined ? place : `${place} and ${more} more`;
}
