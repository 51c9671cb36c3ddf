import { PoolError } from '../../base/errors.ts';
import {
  type ColumnChoice,
  columnNameOf,
  ColumnReader,
  columnTitleOf,
  headingKeyOf,
  type InputColumn,
  isChoiceOf,
  matchColumns,
} from '../formats/columns.ts';
import { fileError, quotedExcerpt } from '../../base/input/file-error.ts';
import { hasAddress, networkIn, onOneLine, rangeIn } from '../formats/spelling.ts';
import type { InputRow } from '../formats/table.ts';
import { formatCidr, sizeOf } from '../../base/net/cidr.ts';
import { judgeAddresses } from './address-columns.ts';
import { cidrOf, rangeTextOf } from './cells.ts';
import { evidenceOf, headingWordsOf, namesAddresses, type TableReading, type Verdict } from './column-evidence.ts';
import { judgeDeviceColumns, judgeNames, judgeVmColumn } from './name-columns.ts';
import { hasOwnAddress, type KnownNetwork, networkOfRow } from './safeguards.ts';
import { judgeNetworkColumn, tableKindOf } from './table-kind.ts';
import { ADDRESS_FIELDS, NETWORK_FIELDS, RANGE_HEADINGS } from './vocabulary.ts';

// This file infers the meaning of a table's columns. table-kind.ts decides what a table lists, and name-columns.ts and address-columns.ts
// then choose its columns. The headings usually decide. The values in the first rows may break a tie, identify a column with an unknown
// heading, or overrule a heading that they contradict. Where doubt remains, the user gets a warning or a question.

/** The number of rows that are examined. */
export const SAMPLE_ROWS = 100;
/** The maximum number of alternative readings that the user is offered. */
const MAX_READINGS = 20;

const SECOND_ADDRESS =
  /^(?:(?:vm|guest|primary)?ipv?[46]|(?:second|secondary)ip|nic2ip|ip(?=.*2$))(?:addr|address|addresses|adresse)?2?$/;
const SECOND_MAC = /^(?:(?:second|secondary|nic2)mac|mac(?=.*2$))(?:addr|address|adresse)?2?$/;

/** A header, with the first rows below it. */
export interface TableSample {
  readonly header: InputRow;
  readonly sample: readonly InputRow[];
}

/** Whether a row, or the title of its table, says that the range of the row is in use. */
type IsInUse = (row: InputRow) => boolean;

/** Tells the user how to choose one reading of an ambiguous table. */
export type DescribeReading = (choices: readonly ColumnChoice[]) => string;

const asPairs: DescribeReading = (choices) => choices.map(({ column, field }) => `${column}=${field}`).join(', ');

export interface InferOptions {
  readonly file: string;
  readonly choices: readonly ColumnChoice[];
  readonly isInUse: IsInUse;
  readonly networks: readonly KnownNetwork[];
  readonly describeReading?: DescribeReading | undefined;
}

export interface Inferred {
  /** The inferred meanings, as if the user had chosen them. */
  readonly choices: readonly ColumnChoice[];
  readonly warnings: readonly string[];
  /** The index of the column that names hypervisors, even if it is not imported. */
  readonly hypervisor?: number | undefined;
}

/** @throws PoolError `import_refused` if several readings are plausible */
export function inferColumns(beginning: TableSample, options: InferOptions): Inferred {
  const { header, sample } = beginning;
  const { file, choices, isInUse, networks, describeReading = asPairs } = options;
  const columnsWith = (judged: readonly ColumnChoice[]) =>
    matchColumns(header, ADDRESS_FIELDS, [...choices, ...judged], file).map((column) => {
      const field = choices.find((choice) => isChoiceOf(choice, column.heading, column.index))?.field;
      return evidenceOf({ ...column, field: field ?? column.field, isChosen: field !== undefined }, sample);
    });
  const flags = judgeVmColumn(columnsWith([]), sample);
  const columns = columnsWith(settledBy([flags]));
  const kind = tableKindOf(columns);
  if (kind === 'networks') return { choices: settledBy([judgeNetworkColumn(columns)]), warnings: [] };

  const reader = new ColumnReader(columns);
  const names = judgeNames(columns, kind);
  const isOwn = (cell: string, at: number) =>
    hasOwnAddress(cell, sample[at] && networkOfRow(reader.read(sample[at])), networks);
  const verdicts = [flags, ...names.verdicts, ...judgeAddresses({ ...names, columns, kind, hasOwnAddress: isOwn })];
  const [open, ...others] = verdicts.map(({ readings }) => readings).filter((readings) => readings.length > 1);
  if (open) {
    const all = others.reduce((some, more) => some.flatMap((one) => more.map((other) => [...one, ...other])), open);
    const describe = (reading: TableReading) =>
      describeReading(reading.map(([{ index }, field]) => ({ column: columnNameOf(header, index), field })));
    throw ambiguityError(beginning, all.slice(0, MAX_READINGS).map(describe), file);
  }
  verdicts.push(judgeDeviceColumns(columnsWith(settledBy(verdicts))));
  const judged = settledBy(verdicts);
  if (![...columns, ...judged].some(({ field }) => field === 'ip')) refuseLostLists(columns, sample, file);
  return {
    choices: [...judged, ...inferFurther(beginning, isInUse, [...choices, ...judged], file)],
    warnings: verdicts.flatMap(({ warning }) => warning ?? []),
    hypervisor: names.hypervisor?.index,
  };
}

function settledBy(verdicts: readonly Verdict[]): ColumnChoice[] {
  return verdicts
    .flatMap(({ readings: [reading = []] }) => reading)
    .map(([{ index }, field]) => ({ column: `#${index + 1}`, field, isJudged: true }));
}

/** Refuses a file in which PowerShell's Export-Csv has written the type of a list instead of its addresses. */
function refuseLostLists(columns: readonly InputColumn[], sample: readonly InputRow[], file: string): void {
  for (const { heading, index, isChosen } of columns) {
    const value = sample[0]?.cells[index] ?? '';
    if (isChosen || !namesAddresses(headingWordsOf(heading)) || !/^System\.\w+\[\]$/.test(value)) continue;
    const remedy =
      "export it again with the list joined, as in Select-Object VMName, @{n='IP';e={$_.IPAddresses -join ' '}}";
    throw fileError(file, `has ${value} instead of addresses under ${quotedExcerpt(heading)}: ${remedy}`);
  }
}

function ambiguityError({ header, sample }: TableSample, readings: readonly string[], file: string): PoolError {
  const columns = header.cells.flatMap((heading, index) => {
    const value = sample.find(({ cells }) => cells[index])?.cells[index] ?? '';
    return heading + value === '' ? [] : `${columnTitleOf({ heading, index })}: ${quotedExcerpt(value)}`;
  });
  const indented = (text: string) => `  ${onOneLine(text)}`;
  const lines = [
    `${file} can be read in ${readings.length} ways, so nothing was imported. Its columns are:`,
    ...columns.map(indented),
    'Choose the right reading:',
    ...readings.map(indented),
  ];
  return new PoolError('import_refused', lines.join('\n'), { field: 'FILE', readings });
}

/** Finds ranges and second addresses, once the main column of addresses is known. */
function inferFurther(
  { header, sample }: TableSample,
  isInUse: IsInUse,
  choices: readonly ColumnChoice[],
  file: string,
): ColumnChoice[] {
  const columns = matchColumns(header, ADDRESS_FIELDS, choices, file);
  const ip = columns.find(({ field }) => field === 'ip');
  if (!ip) return [];

  const hasField = (...some: string[]) => columns.some(({ field = '' }) => some.includes(field));
  const unread = columns.filter(
    ({ field, isChosen, isJudged, index }) =>
      field === undefined && !isChosen && !isJudged && sample.some(({ cells }) => hasAddress(cells[index] ?? '')),
  );
  const choose = (index: number, field: string) => ({ column: `#${index + 1}`, field });

  const isRange = RANGE_HEADINGS.some((heading) => headingKeyOf(heading) === headingKeyOf(ip.heading));
  // A heading that is merged across two columns stands above the first and the last address.
  const end = unread.find(({ heading, index }) => isRange && heading === '' && index === ip.index + 1);
  const ends = end && !hasField('end_ip') ? [choose(end.index, 'end_ip')] : [];

  if (isRange && !ip.isChosen && !hasField('vm_id', 'hostname', 'mac')) {
    const { cidr = [], netmask = [], vrf = [] } = NETWORK_FIELDS;
    const vocabulary = { cidr, netmask, vrf, ip: [], end_ip: ADDRESS_FIELDS.end_ip ?? [] };
    const reader = new ColumnReader(
      matchColumns(header, vocabulary, [...choices, ...ends, choose(ip.index, 'ip')], file),
    );
    if (isSubnetPlan(sample, reader, isInUse)) return [...ends, choose(ip.index, 'ranges')];
  }

  const second = unread.find(({ heading }) => SECOND_ADDRESS.test(headingKeyOf(heading)));
  const isChosen = choices.some(({ field }) => field === 'second_ip');
  if (!second || isChosen) return ends;

  const mac = columns.find(({ heading }) => SECOND_MAC.test(headingKeyOf(heading)));
  // Pair the second MAC only with a heading that says "2" or "second". A column such as `IPv6` belongs to the first NIC.
  const hasMac = mac && /2|second/i.test(second.heading) && !choices.some(({ field }) => field === 'second_mac');
  return [...ends, choose(second.index, 'second_ip'), ...(hasMac ? [choose(mac.index, 'second_mac')] : [])];
}

/**
 * Whether a table is a subnet plan: one row for each network, with the range that its hosts can use. In contrast, a list of used ranges
 * repeats its networks, leaves part of each for other hosts, or says what the ranges are used for. When in doubt, a range counts as in
 * use, because the opposite mistake would give its addresses to VMs.
 */
function isSubnetPlan(rows: readonly InputRow[], reader: ColumnReader, isInUse: IsInUse): boolean {
  const planned = rows.flatMap((row) => {
    const values = reader.read(row);
    const cidr = networkIn(cidrOf(values) ?? '');
    const range = cidr && rangeIn(rangeTextOf(values.ip, values.end_ip) ?? '', cidr);
    if (!cidr || !range) return [];
    const size = sizeOf(cidr);
    // A range may leave out an eighth of the network, plus 3 addresses: in a small network, the first address, the gateway, and the
    // broadcast address alone are more than an eighth.
    const isNearlyAll = size - (range.last - range.first + 1n) <= size / 8n + 3n;
    return { key: `${values.vrf ?? ''} ${formatCidr(cidr)}`, isUsable: isNearlyAll && !isInUse(row) };
  });
  return planned.some(({ isUsable }) => isUsable) && new Set(planned.map(({ key }) => key)).size === planned.length;
}
