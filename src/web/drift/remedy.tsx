import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Client, Drift, RemedyReport } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import { amount, counted, CurlCommand, Dialog, Dropdown, Pending } from '../parts.tsx';
import { type DriftsProps, driftsTitleOf } from './ignore.tsx';

export type RemedyName = Drift['remedies'][number];

/** The button labels of the remedies. */
export const TITLES: Readonly<Record<RemedyName, string>> = {
  import: 'Import',
  link: 'Link',
  unlink: 'Unlink from provider',
  correct: 'Correct in ippool',
  adopt: 'Adopt',
  decline: 'Stop allocating the address',
  release: 'Release',
};
/** The maximum number of dry-run results that the dialog lists. */
const SHOWN = 200;

type Filter = Readonly<Record<string, string>>;

/** The dialog that applies a remedy to the selected drifts. */
export function RemedySome({ drifts, remedy, ...props }: DriftsProps & { readonly remedy: RemedyName }) {
  const request = { remedy, ids: drifts.map(({ id }) => id) };
  return <RemedyForm {...props} title={`${TITLES[remedy]}: ${driftsTitleOf(drifts)}`} request={request} filter={{}} />;
}

/** The dialog that applies a remedy to every open drift that matches the filters, including those on other pages. */
export function RemedyAll(props: Pick<FormProps, 'client' | 'filter' | 'onClose'>) {
  const [remedy, setRemedy] = useState<RemedyName>('import');
  const filters = Object.entries(props.filter).map(([name, value]) => `${name} ${value}`);
  return (
    <RemedyForm {...props} title="Apply to all" request={{ remedy }}>
      <Dropdown label="Remedy" value={remedy} options={TITLES} onChange={setRemedy} />
      <p class="hint text">
        For every drift{filters.length > 0 && ` with ${filters.join(', ')}`} that is open when you apply it.
      </p>
    </RemedyForm>
  );
}

interface FormProps {
  readonly client: Client;
  readonly title: string;
  readonly request: { readonly remedy: RemedyName; readonly ids?: string[] };
  readonly filter: Filter;
  readonly onClose: () => void;
  readonly children?: ComponentChildren;
}

/** Shows a dry run, and only then lets the user apply the remedy. The dialog stays open if the remedy fails for any drift. */
function RemedyForm({ client, title, request, filter, onClose, children }: FormProps) {
  const [attempt, setAttempt] = useState(0);
  const key = JSON.stringify([request, filter, attempt]);
  const dryRun = async () => ({ key, report: await client.drift.remedy({ ...request, dry_run: true }, filter) });
  const { value, error } = useLoaded(undefined, dryRun, [client, key]);
  const report = value?.key === key ? value.report : undefined; // ignores the report of an earlier request

  const body = { ...request, dry_run: false };
  const apply = async () => {
    const { applied, failed, results } = await client.drift.remedy(body, filter);
    if (failed === 0) return;
    setAttempt(attempt + 1);
    const first = results.find(({ outcome }) => outcome === 'failed');
    throw new Error(`${amount(applied)} applied, ${amount(failed)} refused. ${first?.description ?? ''}`);
  };

  const search = new URLSearchParams(filter).toString();
  return (
    <Dialog
      title={title}
      action="Apply"
      isReady={report !== undefined && report.applied > 0}
      onClose={onClose}
      onSubmit={apply}
    >
      {children}
      {report ? <DryRun report={report} /> : <Pending error={error} />}
      <CurlCommand method="POST" path={`/api/v1/drift/remedies${search === '' ? '' : `?${search}`}`} body={body} />
    </Dialog>
  );
}

function DryRun({
  report: { applied, unchanged, failed, further_addresses, results },
}: {
  readonly report: RemedyReport;
}) {
  const listed = ['failed', 'applied']
    .flatMap((outcome) => results.filter((result) => result.outcome === outcome))
    .slice(0, SHOWN);
  return (
    <>
      <p class="outcome" role="status">
        Dry run: {applied === 0 ? 'nothing would change' : `${counted(applied, 'change')} to the plan`}
        {further_addresses > 0 && `, and then the addresses in use in the new networks: ${amount(further_addresses)}`}
        {failed > 0 && `; ${amount(failed)} would be refused`}
        {unchanged > 0 && `; ${amount(unchanged)} ended already`}.
      </p>
      {listed.length > 0 && (
        <ul class="changes results" tabIndex={0} aria-label="What would happen">
          {listed.map(({ id, outcome, description }) => (
            <li key={id} class="text">
              {outcome === 'failed' && <small class="tag error">refused</small>} {description}
            </li>
          ))}
        </ul>
      )}
      {listed.length < applied + failed && <p class="hint">The first {listed.length} are shown.</p>}
    </>
  );
}
