import { unescapeFormula } from '../../api/values/csv-cell.ts';
import type { Fields } from '../formats/columns.ts';
import { onOneLine, prefixLengthIn, withoutPadding } from '../formats/spelling.ts';
import { asTags, type VrfNames } from './foreign-names.ts';

// The cells that rows of addresses and rows of networks have in common.

/** Describes which program's headings a table uses. */
export interface Dialect {
  /** Whether the headings are those of another program, whose tags, VRFs, and empty values need not follow our rules. */
  readonly isForeign: boolean;
  /** Whether it is an export of NetBox or Nautobot, whose roles become tags. */
  readonly isNetBox: boolean;
}

/** The statuses of addresses and networks that are not in use. */
export const FREE =
  /^(?:released|expired|deprecated|free|available|unused|not used|not in use|unassigned|unallocated|vacant|frei|libre)$/i;

const DASH = /^[-\u2013\u2014]$/;
/** The words that other programs write for an empty value. */
const NOTHING = /^(?:none|null|noobject|#?n\/?a)$/i;
/** The fields in which a {@link NOTHING} word counts as empty even in our own tables, because it cannot be a valid value. */
const NO_WORDS = /^(?:mac|end_ip|expires_at|vlan|netmask)$/;

/** Drops the cells that stand for an empty value, and removes the escaping that protects against spreadsheet formulas. */
export function cellValuesOf(fields: Fields, { isForeign }: Dialect): Fields {
  const values: Record<string, string> = {};
  for (const [field, cell = ''] of Object.entries(fields)) {
    const isWord = field === 'gateway' ? /^none$/i.test(cell) : !NO_WORDS.test(field);
    const isNothing = DASH.test(cell) || (NOTHING.test(cell) && (isForeign || !isWord));
    if (!isNothing) values[field] = unescapeFormula(cell);
  }
  return values;
}

/** Returns the VRF, description, role, and tags of a row. @param changes receives a note for each value that is altered */
export function commonOf(values: Fields, { isForeign, isNetBox }: Dialect, vrfs: VrfNames, changes: string[]) {
  const { vrf, role, tenant, status } = values;
  const description = values.description && onOneLine(values.description);
  if (description !== values.description) changes.push('the lines of the description are joined');
  const tags = values.tags
    ?.split(/[,;]/)
    .map((tag) => tag.trim())
    .filter((tag) => tag !== '');
  if (!isForeign) return { vrf: vrf && vrfs.ownName(vrf), description, role, tags };
  const texts = [
    ...(tags ?? []),
    ...(role !== undefined && isNetBox ? [`role:${role}`] : []),
    ...(tenant === undefined ? [] : [`tenant:${tenant}`]),
    ...(status?.toLowerCase() === 'reserved' ? ['reserved'] : []),
  ];
  return {
    vrf: vrf && vrfs.foreignName(vrf),
    description,
    role: isNetBox ? undefined : role,
    tags: asTags(texts, changes),
  };
}

/** Parses a whole number. Other text, and a number of more than 15 digits, is returned unchanged so that the service explains the error. */
export function parseWholeNumber(cell: string | undefined): number | string | undefined {
  // A spreadsheet may show 10 as 10.00 or 1.0E+01.
  const plain = /^\d(?:\.\d{1,14})?E\+?\d\d?$/i.test(cell ?? '') ? String(Number(cell)) : cell;
  const digits = /^(\d{1,15})(?:[.,]0{1,2})?$/.exec(plain ?? '')?.[1];
  return digits === undefined ? cell : Number(digits);
}

export const MAX_VLAN = 4094;

/** Reads a VLAN such as `12`, `VLAN 12`, `12 - Servers`, or NetBox's `Servers (12)`; undefined for any other text. */
export function vlanIn(cell: string): number | undefined {
  const text = cell.replaceAll(/\s+/g, ' ').replace(/(?<=^|\()(?:vlan(?: id)?|vid)[ _:#-]{0,2}(?=\d)/i, '');
  const match = /^(\d+):?(?: +(?:[-–] +)?\(?\p{L}\D*)?$/u.exec(text) ?? /\((\d+)\)$/.exec(text);
  const vlan = parseWholeNumber(match?.[1] ?? text);
  return typeof vlan === 'number' && vlan >= 1 && vlan <= MAX_VLAN ? vlan : undefined;
}

/** Restores the number of a VM that a spreadsheet has written as 101.0 or 1.01E+02. */
export function withWholeVmId(values: Fields): Fields {
  const id = /^[1-9].*\./.test(values.vm_id ?? '') ? parseWholeNumber(values.vm_id) : undefined;
  return typeof id === 'number' ? { ...values, vm_id: String(id) } : values;
}

export function flagOf(cell: string | undefined): boolean | string | undefined {
  if (/^(?:true|yes|1)$/i.test(cell ?? '')) return true;
  return /^(?:false|no|0)$/i.test(cell ?? '') ? false : cell;
}

/** Joins an address and a netmask, from one cell or two. Any other text is returned unchanged, so that the service explains the error. */
export function cidrOf({ cidr, netmask }: Fields): string | undefined {
  const [address = '', mask = netmask ?? '', more] = cidr?.split(/[\s/]+/, 3) ?? [];
  const length = prefixLengthIn(mask);
  return cidr === undefined || length === undefined || more !== undefined
    ? cidr
    : `${withoutPadding(address)}/${length}`;
}

/** Joins the ends of a range that has a column for each. */
export function rangeTextOf(first: string | undefined, last: string | undefined): string | undefined {
  return first === undefined || last === undefined ? first : `${first}-${last}`;
}

/** Whether the cells of a row, or the titles of a table, say that a range is used outside ippool, for example by DHCP. */
export function saysInUse(texts: readonly string[]): boolean {
  return texts.some((text) => /(?<!\b(?:no|non|not|without)[ -])(?:dhcp|dynamic|reserv|exclu)/i.test(text));
}
