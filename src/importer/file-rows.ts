import { type Cidr, formatCidr } from '../net/cidr.ts';
import { RowList } from './row-list.ts';
import type { RefusedRow, RowNote } from './totals.ts';

export type RowListName = 'networks' | 'allocations';

/** What a row of a table asks for, or why it asks for nothing. */
export type Converted =
  | { readonly item: Readonly<Record<string, unknown>>; readonly changes: readonly string[] }
  | { readonly skipped: string }
  | { readonly invalid: string; readonly field: string };

/** A network that a file mentions beside its addresses, in a title, a netmask, or a subnet. */
export interface ImpliedNetwork {
  readonly line: number;
  readonly cidr: Cidr;
  readonly vrf?: string | undefined;
  readonly gateway?: string | undefined;
}

/** Where a row is. */
export interface Place {
  readonly sheet?: string;
  readonly line: number;
}

/** Everything that a file asks for, and what becomes of its other rows. The lines of a workbook run on through its sheets. */
export class FileRows {
  readonly networks = new RowList();
  readonly allocations = new RowList();
  readonly leftOut: RowNote[] = [];
  /** Rows that are taken in another form. */
  readonly changed: RowNote[] = [];
  /** Rows that cannot be turned into a request. */
  readonly invalid: RefusedRow[] = [];
  /** Whether the file is of another program: its rows need not follow the rules of this one. */
  isForeign = false;
  /** Fields that come from columns whose meaning is a guess. */
  readonly guessed = new Set<string>();
  /** The indexes of the allocations that are the second address of their row. A row is still useful without one. */
  readonly seconds = new Set<number>();
  /** The lines whose range has no owner, so that it may only describe a network, and whether the row says that it is in use. */
  readonly bareRanges = new Map<number, { readonly isInUse: boolean }>();
  /** The lines that have their VM from a merged cell. A VM has only one address for each NIC and network. */
  readonly mergedOwners = new Set<number>();
  /** The gateways that rows name without their network. */
  readonly gateways = new Set<string>();
  readonly #implied = new Map<string, ImpliedNetwork>();
  readonly #sheets: { readonly sheet: string; readonly offset: number }[] = [];

  get implied(): ImpliedNetwork[] {
    return [...this.#implied.values()];
  }

  add(list: RowListName, line: number, row: Converted): void {
    if ('skipped' in row) this.leftOut.push({ list, line, reason: row.skipped });
    else if ('invalid' in row)
      this.invalid.push({ list, line, reason: row.invalid, field: row.field, code: 'invalid_request' });
    else {
      this[list].add(line, row.item);
      for (const reason of row.changes) this.changed.push({ list, line, reason });
    }
  }

  /** Adds the second address of a row. Whatever else happens to the row has been noted with its first address. */
  addSecond(line: number, row: Converted): void {
    if ('item' in row) this.seconds.add(this.allocations.add(line, row.item));
    else if ('invalid' in row)
      this.changed.push({ list: 'allocations', line, reason: `without its second address: ${row.invalid}` });
  }

  /** The first gateway that is mentioned counts. */
  imply(network: ImpliedNetwork): void {
    const { family, base, prefixLength } = network.cidr;
    const key = `${network.vrf ?? ''} ${family} ${base}/${prefixLength}`;
    const known = this.#implied.get(key) ?? network;
    this.#implied.set(key, { ...known, gateway: known.gateway ?? network.gateway });
  }

  /** Adds an implied network to the rows. */
  addNetwork({ line, cidr, vrf, gateway }: ImpliedNetwork): void {
    this.networks.add(line, { cidr: formatCidr(cidr), vrf, gateway });
  }

  /** @param offset the number of lines in earlier sheets */
  beginSheet(sheet: string, offset: number): void {
    this.#sheets.push({ sheet, offset });
  }

  placeOf(line: number): Place {
    const found = this.#sheets.findLast(({ offset }) => offset < line);
    return found ? { sheet: found.sheet, line: line - found.offset } : { line };
  }
}

/** `line 3`, or `line 3 of sheet "Office"`. */
export function describePlace({ sheet, line }: Place): string {
  return sheet === undefined ? `line ${line}` : `line ${line} of sheet "${sheet}"`;
}
