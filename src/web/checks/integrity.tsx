import { useState } from 'preact/hooks';
import type { Conflict } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { counted, ErrorMessage, Pending } from '../parts.tsx';
import type { TableColumn } from '../table/column.ts';
import { fieldLabelOf } from '../../api/wording/field-labels.ts';
import { SubjectTable } from './subject-table.tsx';
import { Subjects } from './subjects.tsx';

const COLUMNS: readonly TableColumn<Conflict>[] = [
  {
    name: 'severity',
    title: 'Severity',
    look: 'fit',
    value: ({ severity }) => severity,
    cell: ({ severity }) => <span class={severity === 'high' ? 'tag error' : 'tag'}>{severity}</span>,
  },
  {
    name: 'problem',
    title: 'Problem',
    look: 'text',
    value: ({ problem }) => problem,
    cell: ({ object, problem }) => (
      <>
        {object && <Subjects objects={[object]} />}
        {problem}
      </>
    ),
  },
  {
    name: 'kind',
    title: 'Kind',
    look: 'medium fit',
    value: ({ kind }) => kind,
    cell: ({ kind }) => fieldLabelOf(kind),
    canSort: true,
  },
  { name: 'object', value: ({ object }) => object?.at },
];

/** The tab that verifies that allocations, free space, history, and replicas are consistent. */
export function Integrity({ client, route }: PageProps) {
  const [run, setRun] = useState(0);
  const { value, error } = useLoaded(undefined, () => client.verify(), [client, run]);
  if (!value) return <Pending error={error} />;

  const { conflicts, count, networks, allocations, replicas } = value;
  const note = (
    <>
      <ErrorMessage error={error} />
      <p role="status">
        {count === 0 ? 'Verified' : `${counted(count, 'finding')} in`} {counted(networks, 'network')} and{' '}
        {counted(allocations, 'allocation')}.
        {replicas && ` Other nodes with the same checksum: ${replicas.same} of ${replicas.same + replicas.different}.`}
      </p>
    </>
  );

  return (
    <SubjectTable
      title="Data integrity"
      route={route}
      client={client}
      rows={conflicts}
      subjectsOf={({ object }) => (object ? [object] : [])}
      columns={COLUMNS}
      keyOf={({ object, problem }) => `${object?.id ?? ''} ${problem}`}
      note={note}
      path="/api/v1/verify"
      empty="Allocations, free space, leases, and history agree."
    >
      <button type="button" class="primary" onClick={() => setRun(run + 1)}>
        Verify again
      </button>
    </SubjectTable>
  );
}
