import { establishedNamesOf } from '../../api/unknown-names/established-names.ts';
import { suggestionFor } from '../../api/unknown-names/suggestion.ts';
import { saysNoAddress } from '../formats/address-list.ts';
import {
  asFieldName,
  type ColumnChoice,
  headingCounter,
  headingKeyOf,
  IGNORE,
  type InputColumn,
  isChoiceOf,
  matchColumns,
  type Vocabulary,
} from '../formats/columns.ts';
import { fileError } from '../../base/input/file-error.ts';
import { hasAddress } from '../formats/spelling.ts';
import { type HeadingCounter, type InputRow, isTitleRow } from '../formats/table.ts';
import type { Dialect } from './cells.ts';
import { headingWordsOf, namesAddresses } from './column-evidence.ts';
import { labelFieldsOf } from './label-columns.ts';
import { ADDRESS_FIELDS, FOREIGN_FIELDS, HYPERVISOR_HEADINGS, NETWORK_FIELDS } from './vocabulary.ts';

/** How a table is interpreted. It follows from the header, the user's choices, and the choices inferred in inferred-columns.ts. */
export interface TableLayout extends Dialect {
  readonly list: 'networks' | 'allocations';
  readonly columns: readonly InputColumn[];
  /** Whether ippool has written the table, so that nothing needs to be guessed. */
  readonly isExport: boolean;
  /** Whether the table has ippool's own heading for its addresses, VMs, or networks. */
  readonly hasOwnHeadings: boolean;
}

/** What the rows are for: `import` also reads networks, and `allocate --from` reads only requests. */
export type Purpose = 'import' | 'allocate';

/** The fields that `--map` accepts. */
export const MAPPABLE_FIELDS: readonly string[] = Object.keys({
  ...ADDRESS_FIELDS,
  second_ip: [],
  second_mac: [],
  host: [],
  primary: [],
  ...NETWORK_FIELDS,
});

const REQUIRED: readonly string[] = ['ip', 'prefix', 'network', 'network_id', 'cidr', 'subnet', 'vm_id'];
/** The fields that only allocations have, and networks do not. */
const OF_ALLOCATIONS: readonly string[] = ['ip', 'vm_id', 'hostname', 'mac', 'count', 'ttl', 'expires_at'];
/** The fields whose misspelled heading never stops an import. */
const DISPENSABLE = /^(?:gateway|floating|pools|routes)$/;
/** The fields that only describe a row. */
const REMARKS: readonly string[] = ['description', 'role', 'purpose', 'environment', 'tags'];
export const IP_HEADINGS: ReadonlySet<string> = new Set(['ip', ...(ADDRESS_FIELDS.ip ?? [])].map(headingKeyOf));
/** Matches a heading such as `Mgmt IP`, but not a remark in place of an address, such as `no IP`. */
const QUALIFIED_IP = /^(?!(?:no|needs?|dynamic|dhcp|unknown|same|shared) )\w+ ip(?:v[46])?(?: address)?$/;

export function counterOf(choices: readonly ColumnChoice[]): HeadingCounter {
  const subnet = ['network address', 'subnet address'];
  return headingCounter({ name: [], kind: [], vlan: [], ...ADDRESS_FIELDS, subnet }, REQUIRED, choices);
}

/**
 * Returns a counter for a file without a known header. It also accepts any heading that mentions addresses, unless the heading is alone
 * in its row, like a title.
 */
export function tolerantCounterOf(choices: readonly ColumnChoice[]): HeadingCounter {
  const count = counterOf(choices);
  return (cells) => {
    if (cells.filter((cell) => cell !== '').length < 2) return 0;
    return count(cells.map((cell) => (namesAddresses(headingWordsOf(cell)) ? 'ip' : cell)));
  };
}

/** Whether any column says which address or network a row is about. */
export function hasPlaces(header: InputRow, choices: readonly ColumnChoice[], file: string): boolean {
  const vocabulary = { ...ADDRESS_FIELDS, second_ip: [] };
  const isPlace = ({ field = '', heading }: InputColumn) =>
    field === 'second_ip' ||
    (field !== 'vm_id' && REQUIRED.includes(field)) ||
    /^(?:network|subnet)address$/.test(headingKeyOf(heading));
  return matchColumns(header, vocabulary, choices, file).some(isPlace);
}

export interface RowInContext {
  readonly previous: InputRow;
  readonly row: InputRow;
  readonly next: InputRow | undefined;
}

/** Whether a row among the data is the header of a table of addresses. */
export function isAddressHeader({ previous, row, next }: RowInContext, count: HeadingCounter): boolean {
  const known = count(row.cells);
  const isApart = row.line > previous.line + 1 || isTitleRow(previous);
  if ((known === 0 && !isApart) || isTitleRow(row)) return false;
  return row.cells.some((cell, index) => {
    const below = next?.cells[index] ?? '';
    if (known > 0 && IP_HEADINGS.has(headingKeyOf(cell))) return known > 1 || hasAddress(below) || saysNoAddress(below);
    return isApart && hasAddress(below) && QUALIFIED_IP.test(headingWordsOf(cell)) && !row.cells.some(hasAddress);
  });
}

/** @throws PoolError `import_refused` for a column that is there twice, or is probably misspelled */
export function layoutOf(
  header: InputRow,
  choices: readonly ColumnChoice[],
  purpose: Purpose,
  file: string,
): TableLayout {
  const keys = new Set(header.cells.map(headingKeyOf));
  const hasHeading = (...some: string[]) => some.some((key) => keys.has(key));
  const fields = new Set(matchColumns(header, ADDRESS_FIELDS, choices, file).map(({ field }) => field));
  const hasField = (...some: string[]) => some.some((field) => fields.has(field));
  const isNautobot = hasHeading('statusname', 'namespacename', 'parentnamespacename');
  const isOurs = (hasHeading('ip', 'vmid', 'network') || (hasHeading('kind') && !hasField('ip'))) && !isNautobot;
  const isForeign = !isOurs && hasHeading('address', 'ipaddress', 'startaddress', 'prefix', 'section');
  const hasOwnHeadings = isOurs || (!isForeign && !hasField('ip') && hasHeading('cidr', 'networkid'));

  const isListOfNetworks =
    hasHeading('kind', 'gateway', 'vlan', 'vlanid', 'name', 'networkaddress', 'subnetaddress') ||
    hasField('netmask') ||
    (hasField('prefix') ? isForeign : hasField('cidr', 'subnet') && !hasField('prefix_length'));
  // A table for `allocate --from` is usually not a list of networks, although its requests may also have a name or a VLAN.
  const mayListNetworks = purpose === 'import' || isForeign || hasHeading('kind');
  const isPlan = choices.some(
    (choice) => choice.field === 'ranges' && header.cells.some((heading, index) => isChoiceOf(choice, heading, index)),
  );
  if (isPlan || (isListOfNetworks && mayListNetworks && !hasField(...OF_ALLOCATIONS))) {
    const vocabulary = {
      ...NETWORK_FIELDS,
      ...labelFieldsOf(choices),
      ...(isForeign && FOREIGN_FIELDS),
      ...(isNautobot && { type: [] }),
      ...(isPlan && { end_ip: ADDRESS_FIELDS.end_ip ?? [] }),
    };
    const columns = matchColumns(header, vocabulary, choices, file);
    if (!isForeign && !isPlan) refuseTypos(columns, Object.keys(NETWORK_FIELDS), 'network row', file);
    return {
      list: 'networks',
      isForeign,
      isNetBox: isForeign && hasField('prefix'),
      isExport: false,
      hasOwnHeadings,
      columns,
    };
  }

  const isNetBox =
    isForeign &&
    !hasHeading('hostname', 'section') &&
    (isNautobot || hasHeading('address', 'tenant', 'dnsname', 'assigned', 'parent', 'virtualmachine', 'vrf'));
  const vocabulary = {
    ...(isForeign && hasField('ip') ? foreignAddressFields(choices) : ADDRESS_FIELDS),
    ...(isForeign ? FOREIGN_FIELDS : { id: [], allocated_at: [] }),
    // Only in NetBox does `parent` name the VM. In Nautobot, `parent` is a prefix, and `host` is the address.
    ...(isNetBox && !isNautobot && { vm_id: [...(ADDRESS_FIELDS.vm_id ?? []), 'parent', 'device/vm'] }),
    ...(purpose === 'import' && { second_ip: [], second_mac: [], ...vlanFields(header, choices) }),
    // In other programs, `Primary` marks the address by which a device is managed.
    ...((hasHeading('vmid') || choices.some(({ field }) => field === 'primary')) && { primary: [] }),
    ...(isNautobot ? {} : hostFields(hasField, choices, purpose)),
    ...labelFieldsOf(choices),
  };
  const columns = matchColumns(header, vocabulary, choices, file);
  // Choose the fields whose misspelled headings stop the import. A row with an address needs no `vm_id`. In an inventory, headings such as
  // `Roles` and `Network 1` are not misspellings, so only the fields that change which addresses are in use are checked.
  const isInventory = !header.cells.includes('ip') && !header.cells.includes('vm_id');
  const isNeeded = (name: string) => (isInventory ? ['vrf', 'end_ip', 'count'].includes(name) : name !== 'vm_id');
  const known = Object.keys(ADDRESS_FIELDS).filter((name) => !hasField('ip') || isNeeded(name));
  if (!isForeign) refuseTypos(columns, known, 'allocation row', file);
  return { list: 'allocations', isForeign, isNetBox, isExport: isExportHeader(header), hasOwnHeadings, columns };
}

/** Whether a header is that of `ippool export --format csv`, in any release. */
export function isExportHeader({ cells }: InputRow): boolean {
  return ['ip', 'vm_id', 'allocated_at'].every((heading) => cells.includes(heading));
}

/**
 * Whether the column of VMs contains their names rather than IDs. It does not under a heading such as `vm_id` or in a NetBox export, where
 * a missing host name is intended.
 */
export function hasVmNames({ columns, isNetBox }: TableLayout): boolean {
  const isExport = isNetBox && columns.some(({ heading }) => headingKeyOf(heading) === 'dnsname');
  return !isExport && columns.some(({ field, heading }) => field === 'vm_id' && !headingKeyOf(heading).endsWith('id'));
}

/**
 * Returns the columns that may have the IDs of VMs, in a table of addresses that names no VMs: its host names, and an unused column such
 * as `Server`. Beside host names, an `Owner` is a person or a team.
 */
export function possibleVmColumnsOf({
  list,
  columns,
}: TableLayout): Partial<Record<'names' | 'other', InputColumn | undefined>> {
  if (list === 'networks' || columns.some(({ field }) => field === 'vm_id')) return {};
  const names = columns.find(({ field }) => field === 'hostname');
  const mayNameVm = (heading: string) =>
    suggestionFor(heading, ['vm_id'], () => false) !== undefined && !(names && /owne[dr]/.test(heading));
  const isUnused = ({ field, isChosen, isJudged }: InputColumn) => field === undefined && !isChosen && !isJudged;
  return { names, other: columns.find((column) => isUnused(column) && mayNameVm(asFieldName(column.heading))) };
}

/**
 * Returns the fields in which an invalid value does not stop the import: remarks, and columns whose meaning is only a guess, such as
 * `Interface` for `nic`. `vm_id` is never included, because it names the owner.
 */
export function guessedFieldsOf({ columns }: TableLayout): string[] {
  return columns.flatMap(({ heading, field, isChosen }) => {
    if (field === undefined || field === 'vm_id' || isChosen) return [];
    if (REMARKS.includes(field) || (field === 'vlan' && heading !== 'vlan')) return field;
    if (field === 'host' && !columns.some((each) => each.field === 'hostname')) return field;
    return [headingKeyOf(field), 'macaddress'].includes(headingKeyOf(heading)) ? [] : field;
  });
}

/** In other programs, `TTL` belongs to a DNS record, and `Prefix` or `CIDR` describes the network around the address. */
function foreignAddressFields(choices: readonly ColumnChoice[]): Vocabulary {
  const { netmask = [], ...others } = ADDRESS_FIELDS;
  const isRead = (name: string) =>
    !['ttl', 'prefix', 'prefix_length', 'cidr'].includes(name) || choices.some(({ field }) => field === name);
  return {
    netmask: [...netmask, 'prefix length', 'prefix', 'cidr'],
    ...Object.fromEntries(Object.entries(others).filter(([name]) => isRead(name))),
  };
}

/**
 * Returns the headings of the VLAN beside an address. A heading that is there twice, as in a sheet with a VLAN for each NIC, is read only
 * with `--map`.
 */
function vlanFields({ cells }: InputRow, choices: readonly ColumnChoice[]): Vocabulary {
  const headings = NETWORK_FIELDS.vlan ?? [];
  const keys = cells.map(headingKeyOf);
  const isTwice = ['vlan', ...headings].map(headingKeyOf).some((key) => keys.indexOf(key) !== keys.lastIndexOf(key));
  return isTwice && !choices.some(({ field }) => field === 'vlan') ? {} : { vlan: headings };
}

/** Returns the headings for hosts. `Host` usually means the hypervisor in a table with a column of VMs, and the host name otherwise. */
function hostFields(hasField: (field: string) => boolean, choices: readonly ColumnChoice[], purpose: Purpose) {
  if (purpose === 'import' && hasField('vm_id')) return { host: HYPERVISOR_HEADINGS };
  if ((hasField('vm_id') && hasField('hostname')) || choices.some(({ field }) => field === 'host')) return { host: [] };
  return hasField('vm_id') ? {} : { hostname: [...(ADDRESS_FIELDS.hostname ?? []), 'host', 'name'] };
}

function refuseTypos(
  columns: readonly InputColumn[],
  known: readonly string[],
  row: 'network row' | 'allocation row',
  file: string,
): void {
  const established = establishedNamesOf(row);
  const isPresent = (name: string) => columns.some(({ field }) => field === name);
  const problems: string[] = [];
  for (const { heading, field, isChosen, isJudged } of columns) {
    const name = asFieldName(heading);
    const suggestion =
      field === undefined && !isChosen && !isJudged ? suggestionFor(name, known, isPresent) : undefined;
    // A row is complete without `gateway`, `floating`, and the newer fields (see api/unknown-names/established-names.ts), so a heading that resembles one
    // of them, such as subnet_id or Pool, does not stop the import.
    if (suggestion === undefined || !established.has(suggestion) || DISPENSABLE.test(suggestion)) continue;
    const remedy = `add --map '${heading}=${suggestion}' or --map '${heading}=${IGNORE}'`;
    problems.push(`has the unknown column ${name} (did you mean ${suggestion}?): ${remedy}`);
  }
  if (problems.length > 0) throw fileError(file, problems.slice(0, 20).join('. It also '));
}
