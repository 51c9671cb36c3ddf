// The columns that several tables share on a terminal.
import { formatMetadata } from '../../api/metadata/metadata-text.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import type { Network } from '../../client/client.ts';
import { type Labeled, userLabelsOf } from '../../core/own-labels.ts';
import type { OutputColumn } from '../output/table.ts';

export const LABELS_COLUMN: OutputColumn<Labeled> = {
  name: 'labels',
  head: 'Labels',
  rank: Infinity,
  cell: (item) => formatMetadata('labels', userLabelsOf(item)),
};

export const CIDR_COLUMN: OutputColumn<Pick<Network, 'cidr'>> = {
  name: 'cidr',
  head: 'CIDR',
  rank: 1,
  cell: ({ cidr }) => cidr,
};

/** A terminal hides this column while all rows are in the default VRF. */
export const VRF_COLUMN: OutputColumn<Pick<Network, 'vrf'>> = {
  name: 'vrf',
  head: 'VRF',
  rank: 5,
  cell: ({ vrf }) => (vrf === DEFAULT_VRF ? '' : vrf),
  exact: ({ vrf }) => vrf,
};

/** The network of a pool or a reservation. */
export const NETWORK_COLUMN: OutputColumn<{ readonly network: string; readonly network_id: string }> = {
  name: 'network',
  head: 'Network',
  rank: 4,
  shrinksTo: 18,
  wraps: true,
  cell: ({ network }) => network,
  named: (row, names) => names.describe(row.network_id, row.network),
};

export const VLAN_COLUMN: OutputColumn<Pick<Network, 'vlan'>> = {
  name: 'vlan',
  head: 'VLAN',
  rank: 4,
  right: true,
  cell: ({ vlan }) => String(vlan ?? ''),
};

/** Returns the VLAN column for rows that have only the ID of their network. */
export function vlanColumnBy<T>(idOf: (item: T) => string): OutputColumn<T> {
  const { name, head, rank, cell } = VLAN_COLUMN;
  return { name, head, rank, right: true, cell: () => '', named: (item, names) => cell(names.find(idOf(item)) ?? {}) };
}

/** Orders the columns of a table of networks: the name and the VLAN come before the CIDR, and the ID comes last. */
export function nameFirst<T>(columns: readonly OutputColumn<T>[], vlan: OutputColumn<NoInfer<T>>): OutputColumn<T>[] {
  const headed = (text: string) => columns.filter(({ head }) => head === text);
  return columns
    .filter(({ head }) => head !== 'Name' && head !== 'ID')
    .flatMap((column) => (['cidr', 'network'].includes(column.name) ? [...headed('Name'), vlan, column] : column))
    .concat(headed('ID'));
}

/** Returns the cells of a column of messages or commands, in which the service refers to networks by their IDs. */
export function messageCells<T>(cell: (item: T) => string): Pick<OutputColumn<T>, 'cell' | 'named'> {
  return { cell, named: (item, names) => names.inMessage(cell(item)) };
}
