import type { AuditEntry, Client } from '../../client/client.ts';
import { ACTIONS } from '../../api/wording/audit-text.ts';
import { typedTimeOf } from '../dates.ts';
import type { PageProps } from '../page.ts';
import { LocalTime } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { isKnownUser } from '../session.ts';
import type { TableColumn } from '../table/column.ts';
import { filtersIn, NETWORK_FILTERS, type TableFilter } from '../table/filter.ts';
import { Table } from '../table/table.tsx';
import { fieldLabelOf } from '../../api/wording/field-labels.ts';
import { auditSentenceOf } from './sentence.ts';
import { AuditChange } from './change.tsx';

const FILTERS: readonly TableFilter[] = [
  { name: 'resource', title: 'Address or network', example: '10.1.0.9' },
  { name: 'action', title: 'Action', options: ACTIONS, titleOf: fieldLabelOf },
  { name: 'user', title: 'By', example: 'ada@example.net' },
  { name: 'request_id', title: 'Request ID', example: '8756b98b8cb128db' },
  { name: 'vrf', title: 'VRF', example: 'default' },
  { name: 'since', title: 'From', example: '2026-01-31' },
  { name: 'until', title: 'Until', example: '2026-01-31, or 2026-01-31 12:00' },
  ...NETWORK_FILTERS,
];

const columnsOf = (client: Client): readonly TableColumn<AuditEntry>[] => [
  {
    name: 'timestamp',
    title: 'Time',
    value: ({ timestamp }) => timestamp,
    cell: ({ timestamp }) => <LocalTime at={timestamp} />,
  },
  { name: 'action', value: ({ action }) => action },
  { name: 'resource', value: ({ resource }) => resource },
  {
    name: 'details',
    title: 'Change',
    value: auditSentenceOf,
    cell: (entry) => <AuditChange client={client} entry={entry} />,
    look: 'text',
  },
  {
    name: 'user',
    title: 'By',
    isNeededFor: ({ user }) => isKnownUser(user),
    value: ({ user }) => user,
    cell: ({ user }) => (
      <a class="short" title={user} href={linkTo('audit', undefined, { user })}>
        {user}
      </a>
    ),
    look: 'medium',
  },
  {
    name: 'request_id',
    title: 'Request ID',
    value: ({ request_id }) => request_id,
    cell: ({ request_id }) => (
      <a class="short address request" title={request_id} href={linkTo('audit', undefined, { request_id })}>
        {request_id}
      </a>
    ),
    look: 'wide',
  },
];

/** Converts the filters to the parameters of the API. */
function queryOf({ since, until, ...filters }: Readonly<Record<string, string>>): Record<string, string> {
  return {
    ...filters,
    ...(since !== undefined && { since: typedTimeOf(since, 'start') }),
    ...(until !== undefined && { until: typedTimeOf(until, 'end') }),
  };
}

/** The page of the audit log, which shows who did what and when, newest first. */
export function AuditPage({ client, live, route }: PageProps) {
  const search = new URLSearchParams(queryOf(filtersIn(route.query, FILTERS))).toString();
  return (
    <Table
      title="Audit"
      route={route}
      live={live}
      columns={columnsOf(client)}
      filters={FILTERS}
      load={({ filters, cursor, limit }) => client.auditPage({ ...queryOf(filters), cursor, limit })}
      keyOf={({ id }) => id}
      isEndless
      path={`/api/v1/audit${search && `?${search}`}`}
      empty="Nothing has changed yet."
    />
  );
}
