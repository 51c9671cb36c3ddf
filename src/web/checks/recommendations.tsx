import { useState } from 'preact/hooks';
import type { Recommendation } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { CommandText, CurlCommand, Dialog, ErrorMessage, Field, Pending } from '../parts.tsx';
import type { TableColumn } from '../table/column.ts';
import { TEXT_FILTER } from '../table/filter.ts';
import { SubjectTable } from './subject-table.tsx';
import { Subjects } from './subjects.tsx';

const COLUMNS: readonly TableColumn<Recommendation>[] = [
  { name: 'score', title: 'Score', look: 'fit', value: ({ score }) => score, canSort: true },
  { name: 'kind', value: ({ kind }) => kind },
  {
    name: 'reasons',
    title: 'Recommendation',
    look: 'text',
    value: ({ reasons }) => reasons.join('; '),
    cell: ({ kind, objects, reasons, command }) => (
      <>
        <div class="subjects">
          <strong class="sentence">{kind === 'allocate' ? 'Add a network for' : kind}</strong>
          <Subjects objects={objects} />
        </div>
        {reasons.map((reason) => (
          <div>{reason}</div>
        ))}
        <CommandText look="remedy" text={command} />
      </>
    ),
  },
  { name: 'objects', value: ({ objects }) => objects.map(({ at }) => at).join(' ') },
  { name: 'command', value: ({ command }) => command },
];
const FILTERS = [
  TEXT_FILTER,
  { name: 'kind', title: 'Kind', options: ['resize', 'allocate', 'reclaim', 'consolidate', 'defragment'] },
] as const;

/** The tab with recommendations for using the addresses better, most urgent first. */
export function RecommendationsTab({ client, route, can }: PageProps) {
  const [run, setRun] = useState(0);
  const [dismissed, setDismissed] = useState<string>();
  const { value, error } = useLoaded(undefined, () => client.recommendations.list(), [client, run]);
  if (!value) return <Pending error={error} />;

  const actions: TableColumn<Recommendation> = {
    name: 'actions',
    title: '',
    look: 'actions',
    value: () => '',
    cell: ({ id }) => <button onClick={() => setDismissed(id)}>Dismiss</button>,
  };

  return (
    <>
      <SubjectTable
        title="Recommendations"
        route={route}
        client={client}
        rows={value}
        subjectsOf={({ objects }) => objects}
        columns={can('operate') ? [...COLUMNS, actions] : COLUMNS}
        filters={FILTERS}
        keyOf={({ id }) => id}
        note={<ErrorMessage error={error} />}
        path="/api/v1/recommendations"
        empty="There is nothing to recommend."
      >
        <button type="button" class="primary" onClick={() => setRun(run + 1)}>
          Check again
        </button>
      </SubjectTable>
      {dismissed !== undefined && (
        <Dismiss
          client={client}
          id={dismissed}
          onDone={() => setRun(run + 1)}
          onClose={() => setDismissed(undefined)}
        />
      )}
    </>
  );
}

interface DismissProps extends Pick<PageProps, 'client'> {
  readonly id: string;
  readonly onDone: () => void;
  readonly onClose: () => void;
}

function Dismiss({ client, id, onDone, onClose }: DismissProps) {
  const [reason, setReason] = useState('');
  return (
    <Dialog
      title="Dismiss the recommendation"
      action="Dismiss"
      onClose={onClose}
      onSubmit={() => client.recommendations.dismiss(id, reason).then(onDone)}
    >
      <Field label="Reason" value={reason} onInput={setReason} placeholder="kept for the next rack" isRequired />
      <p>It comes back when the facts behind it change.</p>
      <CurlCommand method="POST" path={`/api/v1/recommendations/${encodeURIComponent(id)}/dismiss`} body={{ reason }} />
    </Dialog>
  );
}
