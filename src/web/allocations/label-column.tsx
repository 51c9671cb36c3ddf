import { formatMetadata } from '../../api/metadata/metadata-text.ts';
import type { NetworkAllocation } from '../../client/client.ts';
import { userLabelsOf } from '../../core/own-labels.ts';
import type { TableColumn } from '../table/column.ts';

/** The column of allocations' labels. Only an export includes ippool's own marks. */
export function labelColumn<Row>(allocationOf: (row: Row) => NetworkAllocation | undefined): TableColumn<Row> {
  const labelsOf = (row: Row) => Object.entries(userLabelsOf(allocationOf(row)));
  return {
    name: 'labels',
    title: 'Labels',
    look: 'medium text',
    isNeededFor: (row) => labelsOf(row).length > 0,
    value: (row) => formatMetadata('labels', allocationOf(row)?.labels),
    cell: (row) =>
      labelsOf(row).map(([key, value]) => (
        <small key={key} class="below hanging">
          {key}={value}
        </small>
      )),
  };
}
