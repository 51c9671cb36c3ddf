import { type Fields, headingKeyOf } from '../formats/columns.ts';
import { quotedExcerpt } from '../../base/input/file-error.ts';
import { addressIn, hasAddress, networkIn, rangeIn } from '../formats/spelling.ts';
import { BITS } from '../../base/net/address.ts';
import { compareCidrs, contains, formatCidr, lastAddress, parseCidr } from '../../base/net/cidr.ts';
import { formatRange } from '../../base/net/range.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { cidrOf, commonOf, FREE, rangeTextOf, vlanIn } from '../columns/cells.ts';
import type { Converted } from './file-rows.ts';
import { asName, type VrfNames } from '../columns/foreign-names.ts';
import type { TableLayout } from '../columns/layout.ts';
import { networkOf } from '../columns/network-columns.ts';

interface NetworkRow {
  readonly line: number;
  readonly values: Fields;
}

/** The statuses that ippool has too. */
const STATUS = /^(?:planned|active|reserved|blocked)$/;

/**
 * Turns the rows of a table of networks into requests. Without a column `kind`, a prefix that contains others becomes a container,
 * because networks cannot overlap.
 *
 * @throws PoolError `import_refused` for a VRF that is ambiguous
 */
export function convertNetworks(
  rows: readonly NetworkRow[],
  layout: TableLayout,
  vrfs: VrfNames,
): { readonly line: number; readonly row: Converted }[] {
  const hasKind = layout.columns.some(({ field }) => field === 'kind');
  const converted = rows.map(({ line, values }) => ({
    line,
    row: hasKind ? ownRow(values, layout, vrfs) : listedRow(values, layout, vrfs),
    isPool: values.type?.toLowerCase() === 'pool',
  }));
  if (!hasKind) nest(converted);
  return converted;
}

function ownRow(values: Fields, layout: TableLayout, vrfs: VrfNames) {
  const changes: string[] = [];
  const { kind, status, gateway, vlan } = values;
  const item = {
    ...networkOf(values),
    ...commonOf(values, layout, vrfs, changes),
    kind: kind?.toLowerCase(),
    status: status?.toLowerCase(),
    cidr: cidrOf(values),
    ranges: rangesOf('ranges', values, layout, changes),
    excluded: rangesOf('excluded', values, layout, changes),
    gateway: gateway && (addressIn(gateway) ?? gateway.toLowerCase()),
    vlan: vlan && (vlanIn(vlan) ?? vlan),
  };
  return { item, changes };
}

function listedRow(values: Fields, layout: TableLayout, vrfs: VrfNames): Converted {
  const status = values.status?.toLowerCase() ?? 'active';
  if (FREE.test(status)) return { skipped: `it is ${status}`, kind: 'free' };
  if (values.cidr?.endsWith('(folder)')) return { skipped: 'it is a folder' };
  if (values.cidr !== undefined && !hasAddress(values.cidr) && !networkIn(cidrOf(values) ?? '')) {
    return { invalid: `${quotedExcerpt(values.cidr)} is not a network such as 10.0.1.0/24`, field: 'cidr' };
  }

  const { item, changes } = ownRow(values, layout, vrfs);
  const isContainer = status === 'container' || values.type?.toLowerCase() === 'container';
  if (!STATUS.test(status) && !isContainer) changes.push(`the status ${quotedExcerpt(status)} becomes active`);
  const name = values.name && asName(values.name);
  if (name !== values.name) {
    changes.push(`the name ${quotedExcerpt(values.name ?? '')} becomes ${quotedExcerpt(name ?? '')}`);
  }
  const known = {
    kind: isContainer ? 'container' : undefined,
    status: STATUS.test(status) ? status : undefined,
    name: name === '' ? undefined : name,
  };
  return { item: { ...item, ...known }, changes };
}

/**
 * Returns the ranges in a cell, in canonical form. Under our own heading, an invalid range is passed on, so that the service explains
 * the error. Under any other heading, it is dropped and the network is still imported.
 */
function rangesOf(field: 'ranges' | 'excluded', values: Fields, layout: TableLayout, changes: string[]) {
  const text = field === 'ranges' ? rangeTextOf(values.ranges, values.end_ip) : values.excluded;
  if (text === undefined) return undefined;
  const cidr = networkIn(cidrOf(values) ?? '');
  const isOwn = layout.columns.some((column) => column.field === field && headingKeyOf(column.heading) === field);
  return text.split(/[,;\n]/).flatMap((part) => {
    const range = cidr && rangeIn(part, cidr);
    if (cidr && range?.family === cidr.family && cidr.base <= range.first && range.last <= lastAddress(cidr)) {
      return formatRange(range);
    }
    if (isOwn) return part.trim();
    changes.push(`without ${quotedExcerpt(part.trim())}, which is not a range in the network`);
    return [];
  });
}

function nest(rows: readonly { row: Converted; readonly isPool: boolean }[]): void {
  const blocks = rows.flatMap((entry) => {
    const { row } = entry;
    if (!('item' in row)) return [];
    const { cidr: text, vrf } = row.item;
    const cidr = typeof text === 'string' ? parseCidr(text) : undefined;
    return cidr ? { entry, row, cidr, vrf: typeof vrf === 'string' ? vrf : DEFAULT_VRF } : [];
  });
  // In this order, each prefix is directly followed by the prefixes that it contains.
  blocks.sort((a, b) => Number(a.vrf > b.vrf) - Number(a.vrf < b.vrf) || compareCidrs(a.cidr, b.cidr));

  let outer: (typeof blocks)[number] | undefined;
  for (const block of blocks) {
    const isInside = outer?.vrf === block.vrf && contains(outer.cidr, block.cidr);
    if (outer && isInside && outer.row.item.kind !== 'container') {
      if (outer.cidr.prefixLength === block.cidr.prefixLength) continue; // a duplicate, which the service will report
      if (block.entry.isPool) {
        block.entry.row = { skipped: 'it is a pool inside of a network: add it with ippool pool add' };
        continue;
      }
      if (block.cidr.prefixLength === BITS[block.cidr.family]) {
        block.entry.row = { skipped: `it is a single address in the network ${formatCidr(outer.cidr)}` };
        continue;
      }

      const { item, changes } = outer.row;
      outer.entry.row = {
        item: { ...item, kind: 'container', ranges: undefined },
        changes: [...changes, 'it contains other prefixes, so it becomes a container'],
      };
    }
    outer = block;
  }
}
