import type { Client } from '../../client/client.ts';
import { NETWORK_FILTERS, splitFilters } from '../table/filter.ts';
import { pageOf } from '../table/rows.ts';
import { type LocalTableProps, Table } from '../table/table.tsx';
import { rowsMatching, type FindingTarget } from './matching.ts';

interface SubjectTableProps<Row> extends LocalTableProps<Row> {
  readonly client: Client;
  /** The networks and addresses that a row is about. */
  readonly subjectsOf: (row: Row) => readonly FindingTarget[];
}

/** A table of rows that are already loaded. It adds the network filters, and applies them to the subjects of each row. */
export function SubjectTable<Row extends object>({ client, rows, subjectsOf, ...props }: SubjectTableProps<Row>) {
  return (
    <Table
      {...props}
      live={undefined}
      version={rows}
      filters={[...(props.filters ?? []), ...NETWORK_FILTERS]}
      load={async (request) => {
        const { ofNetworks, filters } = splitFilters(request.filters);
        const found = await rowsMatching(client, rows, subjectsOf, ofNetworks);
        return pageOf(found, props.columns, { ...request, filters });
      }}
    />
  );
}
