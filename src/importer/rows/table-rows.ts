import { VM_ID } from '../../api/values/vm-id.ts';
import { saysNoAddress } from '../formats/address-list.ts';
import { ColumnReader, columnTitleOf, type Fields, headingKeyOf, type InputColumn } from '../formats/columns.ts';
import { quotedExcerpt, type Warn } from '../../base/input/file-error.ts';
import { isRange, mentionsIn } from '../formats/mentions.ts';
import { addressIn, hasAddress, networkIn } from '../formats/spelling.ts';
import { type HeadingCounter, type InputRow, type InputTable, isTitleRow } from '../formats/table.ts';
import type { Passage } from '../formats/whole-text.ts';
import { PoolError } from '../../base/errors.ts';
import { contains, formatCidr } from '../../base/net/cidr.ts';
import type { Progress } from '../requests/progress.ts';
import { endsBelowDynamic, isForVms, saysDynamic } from '../columns/bands.ts';
import { AddressRows } from './address-rows.ts';
import { cellValuesOf, cidrOf, rangeTextOf, saysInUse, withWholeVmId } from '../columns/cells.ts';
import { type Converted, describePlace, FileRows } from './file-rows.ts';
import { VrfNames } from '../columns/foreign-names.ts';
import { type DescribeReading, inferColumns, type Inferred, type TableSample } from '../columns/inferred-columns.ts';
import { ANY_LABEL, labelKeyOf, withLabels } from '../columns/label-columns.ts';
import {
  counterOf,
  guessedFieldsOf,
  hasPlaces,
  hasVmNames,
  isExportHeader,
  layoutOf,
  MAPPABLE_FIELDS,
  possibleVmColumnsOf,
  type Purpose,
  type TableLayout,
} from '../columns/layout.ts';
import { convertNetworks } from './network-rows.ts';
import { mapFlag, NO_STRICT_REMEDY, type ReadChoices } from '../columns/choices.ts';
import { RANGE_END, RANGE_ENDS_REMEDY, RANGE_START, saysAny } from '../columns/range-ends.ts';
import { conflictingLinesOf, isRvTools, rvToolsColumns } from './rvtools.ts';
import { type KnownNetwork, Safeguards } from '../columns/safeguards.ts';
import { splitByAddress } from './split-row.ts';
import { repeatsHeader, partsOf } from '../columns/table-parts.ts';
import { checkChoices, tableNameOf, warnOfUnused } from './tables.ts';
import {
  mentionsOf,
  type TitledNetwork,
  titledNetworksOf,
  whyTitle,
  withCellsLabeled,
} from '../columns/titled-network.ts';
import { isSettingsText, noColumnError, whyIgnored } from './unknown-header.ts';
import { noteSkippedTable, noteTableInTitles, settingsCollector } from './unread-settings.ts';

/** Matches the name of a bridge or port group. Under ippool's own headings, any other unknown network is an error. */
const BRIDGE_OR_PORT_GROUP = /^(?:vm|vir|lxd|incus|xen|ovs)?br(?:idge)?[\d-]|\s/;

export interface ReadOptions {
  readonly file: string;
  readonly purpose: Purpose;
  readonly choices: ReadChoices;
  readonly warn: Warn;
  /** Starts to show the progress through a number of lines. */
  readonly progress?: (lines: number) => Promise<Progress>;
  readonly describeReading?: DescribeReading;
  /** Lists the networks of the service. It is called only if they may affect how a table is read. */
  readonly listNetworks?: () => Promise<readonly KnownNetwork[]>;
  /** Called with all tables of the file, before any is interpreted. */
  readonly onTables?: (tables: readonly InputTable[]) => void;
  /** Called with the interpretation of each header. */
  readonly onLayout?: (table: InputTable, header: InputRow, layout: TableLayout) => void;
}

/**
 * Reads the networks and allocations of tables.
 *
 * @param passages the file's text, which is read only to explain a refusal
 * @throws PoolError `import_refused`, `usage`
 */
export async function rowsOfTables(
  tables: readonly InputTable[],
  options: ReadOptions,
  count: HeadingCounter = counterOf(options.choices.columns),
  passages: Iterable<Passage> = [],
): Promise<FileRows> {
  const { file, choices, warn } = options;
  checkChoices(choices.columns, tables, [...MAPPABLE_FIELDS, ANY_LABEL]);
  const known = tables.filter(({ header }) => count(header.cells) > 0);
  if (known.length === 0 || known.every(isSettingsText)) throw noColumnError(tables, passages, options);

  const rows = new FileRows();
  rows.hasLabelColumns = choices.columns.some(({ field }) => labelKeyOf(field) !== undefined);
  const vrfs = new VrfNames(file, choices.vrfs, warn);

  let offset = 0;
  let hasSections = false;
  let titled: readonly TitledNetwork[] = [];
  for (const table of tables) {
    const { sheet, prose } = table;
    if (sheet !== undefined) rows.beginSheet(sheet, offset);

    const titles = [...(prose?.above ?? []), ...table.titles];
    const isDynamic = endsBelowDynamic(titles);
    const mention = (text: readonly InputRow[]) => rows.mention(mentionsOf(text, titled), offset);
    const retitle = (text: readonly InputRow[], name?: string) => {
      mention(text);
      titled = titledNetworksOf(text, name, titled);
      for (const { cidr } of titled) rows.titledNetworks.add(formatCidr(cidr));
    };
    // The name of a sheet may be the only place that names its network, and the sheets of a workbook are independent.
    if (sheet !== undefined) titled = titledNetworksOf([], sheet);
    retitle(titles, sheet);
    noteTableInTitles(rows, table.titles, offset);

    const text = { titled: () => titled, mention, retitle };
    const reading = { table, titles, text, offset, rows, vrfs, hasOtherTables: known.length > 1 };
    const isRead = known.includes(table) && (await readTable(reading, options, count));
    if (!isRead) {
      const mentions = known.includes(table) ? [] : mentionsOf(withCellsLabeled(table), titled, isDynamic);
      // A table of bands is used, and the notes say what becomes of each.
      const hasBands = mentions.every(isRange) && mentions.some(isForVms);
      if (tables.length > 1 && !hasBands) warn(`Ignored ${tableNameOf(table, file)}: ${whyIgnored(table)}`);
      rows.mention(mentions, offset);
      if (!known.includes(table)) noteSkippedTable(rows, table, offset, isDynamic);
    }

    mention(prose?.below ?? []);
    hasSections ||= isRead;
    if (sheet !== undefined) offset += table.lines;
  }

  if (!hasSections) throw noColumnError(tables, passages, options);
  rows.appendSeconds();
  return rows;
}

/** Reads the sections of a table, and returns whether it has any. */
async function readTable(reading: Reading, options: ReadOptions, count: HeadingCounter): Promise<boolean> {
  const progress = await options.progress?.(reading.table.lines);
  const sections: Section[] = [];
  try {
    for (const part of partsOf(reading.table, count)) {
      if ('sample' in part) {
        const networks = needsNetworks(part) ? ((await options.listNetworks?.()) ?? []) : [];
        const section = startValidSection({ ...reading, ...part, networks }, options);
        if (section) sections.push(section);
      } else if ('titles' in part) {
        reading.text.retitle(part.titles);
        const skipped = whyTitle(reading.text.titled()[0]);
        for (const { line } of part.titles) reading.rows.add('allocations', reading.offset + line, { skipped });
      } else if (sections.length === 0) {
        reading.text.mention([part]);
      } else {
        sections.at(-1)?.add(part);
      }
      progress?.advance(1);
    }
  } finally {
    progress?.stop();
  }

  for (const { finish } of sections) finish();
  return sections.length > 0;
}

/** Whether rows name their networks, and have addresses under an unknown heading. */
function needsNetworks({ header, sample }: TableSample): boolean {
  const keys = header.cells.map(headingKeyOf);
  const isNetwork = (key: string) => /^(?:network|networkid|cidr|subnet)$/.test(key);
  const hasAddresses = (key: string, index: number) =>
    !isNetwork(key) &&
    !/^(?:end)?ip$|^gateway$/.test(key) &&
    sample.some(({ cells }) => hasAddress(cells[index] ?? ''));
  return keys.some(isNetwork) && keys.some(hasAddresses);
}

/** The text of a file that is not data: titles, headings between rows, and notes. */
interface TextAround {
  /** The networks of the titles so far. */
  readonly titled: () => readonly TitledNetwork[];
  /** Notes the addresses in rows of text. */
  readonly mention: (rows: readonly InputRow[]) => void;
  /** Like `mention`, for rows that also name the networks of the data below them. */
  readonly retitle: (rows: readonly InputRow[]) => void;
}

interface Reading {
  readonly table: InputTable;
  /** The text above the table's first header. */
  readonly titles: readonly InputRow[];
  readonly text: TextAround;
  /** The number of lines in earlier sheets. */
  readonly offset: number;
  readonly rows: FileRows;
  readonly vrfs: VrfNames;
  readonly hasOtherTables: boolean;
}

interface SectionStart extends Reading, TableSample {
  readonly networks: readonly KnownNetwork[];
}

/** The rows below one header. A sheet may have several, such as a list of subnets above a list of addresses. */
interface Section {
  readonly add: (row: InputRow) => void;
  /** Call this after the last row. It adds the networks, which depend on each other, and prints the warnings. */
  readonly finish: () => void;
}

/** Starts a section. With --no-strict, a refused header costs only its own rows, if the file has other tables. */
function startValidSection(start: SectionStart, options: ReadOptions): Section | undefined {
  try {
    return startSection(start, options);
  } catch (error) {
    const isDispensable = options.purpose === 'import' && (start.hasOtherTables || start.header !== start.table.header);
    if (!isDispensable || !(error instanceof PoolError)) throw error;

    const { code, message, details } = error;
    const isAmbiguous = details.readings !== undefined;
    if (options.choices.isStrict !== false) {
      throw new PoolError(code, `${message}${isAmbiguous ? '\n' : '. '}${NO_STRICT_REMEDY}`, details);
    }

    const place = describePlace(start.rows.placeOf(start.offset + start.header.line));
    const warning = `Left out the table at ${place}: ${isAmbiguous ? 'it can be read in several ways' : message}`;
    return { add: () => undefined, finish: () => options.warn(warning) };
  }
}

/** Returns undefined for a sheet without addresses and networks. */
function startSection(
  { table, titles, header, sample, text, networks: known, offset, rows, vrfs }: SectionStart,
  options: ReadOptions,
): Section | undefined {
  const { purpose, choices, warn } = options;
  const file = tableNameOf(table, options.file);
  const isAllInUse = saysInUse([table.sheet ?? '', ...titles.flatMap(({ cells }) => cells)]);
  const isInUse = (row: InputRow) => isAllInUse || saysInUse(row.cells);

  const isImport = purpose === 'import';
  const preset = isImport && isRvTools(table) ? rvToolsColumns(table, choices.columns) : undefined;
  if (preset) for (const line of conflictingLinesOf(table)) rows.conflicting.add(offset + line);
  const { describeReading } = options;
  // The columns of RVTools and of ippool's exports are known. RVTools has the ESXi host under `Host`.
  const inferred: Inferred =
    preset || !isImport || isExportHeader(header)
      ? { choices: preset ?? [], warnings: [], hypervisor: header.cells.indexOf('Host') }
      : inferColumns({ header, sample }, { file, choices: choices.columns, isInUse, networks: known, describeReading });
  const isPlan = inferred.choices.some(({ field }) => field === 'ranges');
  const meanings = [...choices.columns, ...inferred.choices];

  // Do not skip a CSV file that has known headings. Its address column is more likely misspelled, and that error has a better message.
  const mayBeSkipped =
    table.sheet !== undefined || table.isOneOfSeveral === true || counterOf(choices.columns)(header.cells) === 0;
  if (isImport && mayBeSkipped && header === table.header && !hasPlaces(header, meanings, file)) return undefined;

  const layout = { ...layoutOf(header, meanings, purpose, file), ...(preset && { isForeign: true, isNetBox: false }) };
  options.onLayout?.(table, header, layout);
  rows.hasOwnFormat ||= !preset && layout.hasOwnHeadings;
  rows.isExport ||= layout.isExport;
  for (const field of guessedFieldsOf(layout)) rows.guessed.add(field);

  const reader = new ColumnReader(layout.columns);
  const addresses = new AddressRows({
    file,
    layout,
    choices,
    vrfs,
    titled: text.titled,
    isInUse,
    isDynamic: endsBelowDynamic(titles),
    onHeading: (row) => text.retitle([row]),
    onVmGateway: (ip) => rows.vmGateways.add(ip),
    imply: (network) => rows.imply({ ...network, line: offset + network.line }),
    onPrefix: (cidr) => rows.prefixes.set(cidr.base, cidr),
    onGateway: (ip) => rows.gateways.add(ip),
    onVlan: (line, cell) => rows.vlans.add(offset + line, cell),
    onBareRange: (line, range) => rows.bareRanges.set(offset + line, range),
  });
  const { hypervisor } = inferred;
  const safeguards = isImport
    ? new Safeguards({ rows, layout, choices: choices.columns, hypervisor, networks: known })
    : undefined;
  const collectSettings = isImport ? settingsCollector(rows, layout, sample) : undefined;
  const networks: { line: number; values: Fields }[] = [];

  const isVmList = isImport && hasVmNames(layout);
  rows.hasVmNames ||= isVmList;
  // In a list of VMs, `nic` is only a guess, because other hypervisors use NIC names such as `Network adapter 1`. If such a name is
  // dropped, the MACs still tell the NICs apart.
  if (isVmList && !header.cells.includes('nic')) rows.guessed.add('nic');

  const hasIps = layout.columns.some(({ field }) => field === 'ip');
  const mayNameBridges = hasIps || (isVmList && table.sheet !== undefined);
  const hasOwnIds = layout.columns.some(
    ({ field, heading, isChosen }) => field === 'vm_id' && (isChosen || heading === 'vm_id'),
  );
  const isOurNetwork = !isVmList && header.cells.includes('network');
  const isOurHost = !isVmList && layout.columns.some(({ heading }) => heading === 'host');

  let hasNamedRows = false;
  const addAllocations = (values: Fields, row: InputRow, vlan: string | undefined) => {
    const line = offset + row.line;
    const { vm_id, network } = values;
    if (isVmList && vm_id !== undefined) {
      if (values.hostname === undefined) rows.withoutHostname.add(line);
      if (!VM_ID.test(vm_id)) rows.invalidNames.add(vm_id);
    }
    if (vm_id !== undefined && !layout.isForeign && !layout.hasOwnHeadings) rows.conflicting.add(line);
    if (!isOurHost && values.host !== undefined) rows.withHypervisor.add(line);
    if (
      mayNameBridges &&
      network !== undefined &&
      !networkIn(network) &&
      (!isOurNetwork || BRIDGE_OR_PORT_GROUP.test(network))
    ) {
      rows.possibleBridges.add(network);
    }

    const [first = values, ...others] = isImport ? splitByAddress(values) : [];
    if (others.length > 0 && first.ip !== values.ip) rows.withAddressList.add(line);
    // If a cell lists several addresses, it is unknown which of them is in the VLAN.
    const converted = addresses.convert(first, row, rows.withAddressList.has(line) ? undefined : vlan);
    const isOpen = isImport && !('skipped' in converted);
    const outcome = (isOpen ? withoutAddress(first, hasIps) : undefined) ?? converted;
    if ('item' in outcome) safeguards?.check(first, row, line);
    else if (first.ip === undefined && isTitleRow(row)) text.mention([row]);
    rows.add('allocations', line, outcome);
    hasNamedRows ||= 'item' in outcome && first.hostname !== undefined;
    for (const other of others) rows.addSecond(line, addresses.convert(other, row));
  };

  const add = (row: InputRow) => {
    const line = offset + row.line;
    const all = withLabels(cellValuesOf(reader.read(row), layout), choices.columns);
    // Beside an address, the VLAN describes the network. It does not make a heading or an empty row a row of data.
    const { vlan, ...ofAddress } = all;
    const cells = layout.list === 'networks' ? all : ofAddress;
    const values = safeguards?.withoutPlaceholders(hasOwnIds ? cells : withWholeVmId(cells), line) ?? cells;
    const skipped = whyNoData(row, header, values);

    if (skipped === undefined) collectSettings?.(values, { ...row, line }, text.titled()[0]?.cidr);

    if (row.merged) {
      rows.merged.set(
        line,
        row.merged.flatMap((index) => layout.columns[index]?.field ?? []),
      );
    }

    if (skipped !== undefined) {
      rows.add(layout.list, line, { skipped, kind: 'layout' });
      if (isTitleRow(row)) text.mention([row]);
    } else if (isPlan && values.ranges !== undefined && isInUse(row)) {
      warn(`${file}: line ${row.line} says that its range is in use, so that range is excluded from the new network`);
      networks.push({ line, values: withRangeExcluded(values) });
    } else if (layout.list === 'networks') {
      networks.push({ line, values });
    } else {
      addAllocations(values, row, vlan);
    }
  };

  const finish = () => {
    for (const { line, row } of convertNetworks(networks, layout, vrfs)) rows.add('networks', line, row);

    const isLater = header !== table.header;
    if (isLater) warn(`${file}: took line ${header.line} for the header of another table`);
    // An import names the addresses in the prose by unused-addresses.ts.
    const unused = { ...table, ...(isImport && { prose: undefined }) };
    warnOfUnused(isLater ? { ...unused, titles: [], remarks: [] } : unused, reader.ignored, warn);

    const { names, other } = possibleVmColumnsOf(layout);
    if (isImport && names && hasNamedRows) warn(`These addresses belong to no VM. ${vmColumnAdvice(names)}`);
    if (other) warn(vmColumnAdvice(other));
    if (isImport) {
      for (const column of reader.ignoredAddresses) warn(`${file}: ${unreadAddresses(column, layout, sample)}`);
    }
    for (const warning of inferred.warnings) warn(`${file}: ${warning}`);
    if (isPlan) warn(`${file} ${readAsPlan(layout)}`);
    addresses.warnOfRows(warn);
  };

  return { add, finish };
}

/** If two flags name one column, the first wins, so a column that the user has mapped needs its flag replaced. */
function vmColumnAdvice(column: InputColumn): string {
  const advice = `If the column ${columnTitleOf(column)} has the IDs of VMs, add ${mapFlag(column, 'vm_id')}`;
  return column.isChosen ? `${advice} instead` : advice;
}

function withRangeExcluded({ ranges, end_ip, excluded, ...others }: Fields): Fields {
  return { ...others, excluded: [rangeTextOf(ranges, end_ip), excluded].filter(Boolean).join(',') };
}

/** Returns the outcome for a row without an address, or undefined if the row has an address or asks for a free one. */
function withoutAddress(values: Fields, hasIps: boolean): Converted | undefined {
  const { ip, prefix, end_ip, network, network_id, cidr } = values;
  const name = values.vm_id ?? values.hostname ?? 'it';
  if (ip !== undefined) return saysNoAddress(ip) ? { skipped: `${name} has no fixed address (${ip})` } : undefined;
  if (hasAddress(prefix ?? '') || end_ip !== undefined) return undefined;
  return hasIps && (network ?? network_id ?? cidr) === undefined ? { skipped: `${name} has no address` } : undefined;
}

function unreadAddresses(column: InputColumn, { list, columns }: TableLayout, sample: readonly InputRow[]): string {
  const name = quotedExcerpt(columnTitleOf(column));
  if (column.isJudged) {
    return `the column ${name} is not imported, because its addresses are not those of the listed machines`;
  }

  const problem = `the column ${name} contains addresses, which are not imported`;
  if (list === 'networks') return `${problem}. ${adviceBesideNetworks(column, columns, sample)}`;

  const first = columns.find(({ field }) => field === 'ip');
  const isEnd = first && saysAny(first.heading, RANGE_START) && saysAny(column.heading, RANGE_END);
  const further = isEnd ? 'end_ip' : 'second_ip';
  return `${problem}. If they are in use, add ${mapFlag(column, first ? further : 'ip')}`;
}

/** Returns the advice for an unread column in a list of networks. It depends on where the addresses lie relative to their row's network. */
function adviceBesideNetworks(
  column: InputColumn,
  columns: readonly InputColumn[],
  sample: readonly InputRow[],
): string {
  const reader = new ColumnReader(columns);
  const found = sample.flatMap((row) => {
    const network = networkIn(cidrOf(reader.read(row)) ?? '');
    return network ? mentionsIn(row.line, row.cells[column.index] ?? '').map((each) => ({ ...each, network })) : [];
  });
  const areOutside =
    found.length > 0 &&
    !found.some(({ range: { family, first, last }, network }) =>
      [first, last].every((value) => contains(network, { family, value })),
    );
  if (areOutside) {
    return found.every(({ cidr, network }) => cidr && !contains(cidr, network))
      ? `To import them as networks, run the import again and add ${mapFlag(column, 'cidr')}`
      : "They are not within their row's network";
  }

  if (saysDynamic(column.heading)) return 'They count as in use';

  // As `ranges`, a single address would leave its network with only that address.
  const hasSingles = sample.some(({ cells }) => addressIn(cells[column.index] ?? ''));
  const alternative = hasSingles
    ? RANGE_ENDS_REMEDY
    : `if ippool may allocate only these, add ${mapFlag(column, 'ranges')}`;
  return `Unless they are for VMs, they count as in use; ${alternative}`;
}

function readAsPlan({ columns }: TableLayout): string {
  const heading = columns.find(({ field }) => field === 'ranges')?.heading ?? '';
  const remedy = `If these ranges are in use instead, add --map '${heading}=ip'`;
  return `is read as a list of networks, with the addresses that ippool may allocate in ${quotedExcerpt(heading)}. Existing networks are not changed. ${remedy}`;
}

/** Returns why a row has no data, such as a repeated header or a total, or undefined for a data row. */
function whyNoData(row: InputRow, header: InputRow, values: Fields): string | undefined {
  if (Object.keys(values).length === 0) return 'it has no value in a known column';
  if (repeatsHeader(row, header)) return 'it repeats the header';
  const [first = '', ...others] = row.cells;
  const isTotal = /^(?:Grand )?Total:?$/.test(first) && others.every((cell) => /^\d*$/.test(cell));
  return isTotal ? 'it is a total' : undefined;
}
