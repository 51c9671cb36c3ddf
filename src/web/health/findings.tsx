import { useState } from 'preact/hooks';
import type { Finding } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { counted, Pending, Problem } from '../parts.tsx';
import type { Column } from '../table/column.ts';
import { TEXT_FILTER } from '../table/filter.ts';
import { SubjectTable } from './subject-table.tsx';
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
  return (
    <SubjectTable
      title="Findings"
      route={route}
      client={client}
      rows={findings}
      subjectsOf={({ objects }) => objects}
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
    </SubjectTable>
  );
}
