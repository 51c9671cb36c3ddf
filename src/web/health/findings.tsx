import { useState } from 'preact/hooks';
import type { Finding } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { counted, Pending, Problem } from '../parts.tsx';
import type { Column } from '../table/column.ts';
import { pageOf, type RowsRequest } from '../table/rows.ts';
import { Table } from '../table/table.tsx';
import { NETWORK_FILTERS, TEXT_FILTER } from '../table/filter.ts';
import { findingsMatching } from './matching.ts';
import { Subjects } from './subjects.tsx';

const COLUMNS: readonly Column<Finding>[] = [
  {
    name: 'severity',
    title: 'Severity',
    look: 'fit',
    value: ({ severity }) => severity,
    cell: ({ severity }) => <span class={`tag ${severity}`}>{severity}</span>,
  },
  {
    name: 'problem',
    title: 'Problem and remedy',
    look: 'text',
    value: ({ problem }) => problem,
    cell: ({ objects, problem, remedy, command }) => (
      <>
        <Subjects objects={objects} />
        <div>{problem}</div>
        <div class="hint">{remedy}</div>
        <code class="remedy">{command}</code>
      </>
    ),
  },
  { name: 'rule', title: 'Rule', look: 'medium fit', value: ({ rule }) => rule, canSort: true },
  { name: 'remedy', value: ({ remedy }) => remedy },
  { name: 'objects', value: ({ objects }) => objects.map(({ at }) => at).join(' ') },
  { name: 'command', value: ({ command }) => command },
];
const FILTERS = [
  TEXT_FILTER,
  { name: 'severity', title: 'Severity', options: ['error', 'warning', 'info'] },
  { name: 'rule', title: 'Rule', example: 'duplicate_mac' },
  ...NETWORK_FILTERS,
] as const;

/** What the health rules find, the most severe first. */
export function Findings({ client, route }: PageProps) {
  const [run, setRun] = useState(0);
  const { value, error } = useLoaded(undefined, () => client.check(), [client, run]);
  if (!value) return <Pending error={error} />;
  const { findings, counts, networks, allocations } = value;
  const found = [counted(counts.error, 'error'), counted(counts.warning, 'warning'), counted(counts.info, 'note')].join(
    ', ',
  );
  const note = (
    <>
      <Problem error={error} />
      <p role="status">
        {found} in {counted(networks, 'network')} and {counted(allocations, 'allocation')}.
      </p>
    </>
  );
  const load = async ({ filters: { text, severity, rule, ...ofNetworks }, ...request }: RowsRequest) => {
    const filters = { ...(text && { text }), ...(severity && { severity }), ...(rule && { rule }) };
    return pageOf(await findingsMatching(client, findings, ofNetworks), COLUMNS, { ...request, filters });
  };
  return (
    <Table
      title="Findings"
      route={route}
      live={undefined}
      version={findings}
      load={load}
      columns={COLUMNS}
      filters={FILTERS}
      keyOf={({ id }) => id}
      note={note}
      path="/api/v1/check"
      empty="All is well."
    >
      <button type="button" onClick={() => setRun(run + 1)}>
        Check again
      </button>
    </Table>
  );
}
