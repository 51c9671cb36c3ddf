import { useState } from 'preact/hooks';
import type { Job, JobResult } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { amount, CurlCommand, Dialog, ErrorMessage, isPlenty, LocalTime, Pending } from '../parts.tsx';
import type { TableColumn } from '../table/column.ts';
import { LocalTable } from '../table/table.tsx';
import { fieldLabelOf } from '../../api/wording/field-labels.ts';

function outcomeOf({ error, counts }: JobResult): string {
  if (error !== null) return `Failed: ${error}`;
  return Object.entries(counts)
    .filter(([, count]) => !isPlenty(count))
    .map(([name, count]) => `${fieldLabelOf(name)}: ${amount(count)}`)
    .join(', ');
}

const COLUMNS: readonly TableColumn<Job>[] = [
  { name: 'name', title: 'Job', value: ({ name }) => name, cell: ({ name }) => fieldLabelOf(name) },
  {
    name: 'schedule',
    title: 'Schedule (UTC)',
    look: 'medium',
    value: ({ schedule }) => schedule,
    cell: ({ schedule }) => (schedule === null ? 'on request' : <code>{schedule}</code>),
  },
  {
    name: 'next_run',
    title: 'Next run',
    isNeededFor: ({ next_run }) => next_run !== null,
    look: 'medium',
    value: ({ next_run }) => next_run,
    cell: ({ next_run }) => next_run !== null && <LocalTime at={next_run} />,
  },
  {
    name: 'last',
    title: 'Last run',
    look: 'text',
    value: ({ last }) => last && outcomeOf(last),
    cell: ({ last }) =>
      last ? (
        <>
          <LocalTime at={last.ended_at} />{' '}
          <small>
            {last.dry_run ? 'dry run' : 'run'} by {last.actor}
          </small>
          <div>{outcomeOf(last)}</div>
        </>
      ) : (
        <span class="hint">never</span>
      ),
  },
];

/** The background jobs: when they run, and what they found. */
export function JobsTab({ client, route }: PageProps) {
  const [runs, setRuns] = useState(0);
  const [job, setJob] = useState<string>();
  const { value, error } = useLoaded(undefined, () => client.jobs.list(), [client, runs]);
  if (!value) return <Pending error={error} />;

  const actions: TableColumn<Job> = {
    name: 'actions',
    title: '',
    look: 'actions',
    value: () => '',
    cell: ({ name }) => <button onClick={() => setJob(name)}>Run now</button>,
  };

  return (
    <>
      <LocalTable
        title="Jobs"
        route={route}
        rows={value}
        columns={[...COLUMNS, actions]}
        keyOf={({ name }) => name}
        note={<ErrorMessage error={error} />}
        path="/api/v1/jobs"
        empty="There are no jobs."
      />
      {job !== undefined && (
        <Run client={client} job={job} onDone={() => setRuns(runs + 1)} onClose={() => setJob(undefined)} />
      )}
    </>
  );
}

interface RunProps extends Pick<PageProps, 'client'> {
  readonly job: string;
  readonly onDone: () => void;
  readonly onClose: () => void;
}

function Run({ client, job, onDone, onClose }: RunProps) {
  const [isDry, setDry] = useState(true);
  const body = { dry_run: isDry };
  return (
    <Dialog
      title={`Run the job: ${fieldLabelOf(job)}`}
      action="Run"
      onClose={onClose}
      onSubmit={() => client.jobs.run(job, body).then(onDone)}
    >
      <label class="check">
        <input type="checkbox" checked={isDry} onChange={() => setDry(!isDry)} />
        Dry run: count, and change nothing
      </label>
      <CurlCommand method="POST" path={`/api/v1/jobs/${job}/run`} body={body} />
    </Dialog>
  );
}
