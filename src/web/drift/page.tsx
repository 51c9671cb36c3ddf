import { useState } from 'preact/hooks';
import { DRIFT_ACTIONS, DRIFT_KIND_WORDS, DRIFT_SEVERITIES, REMEDIES } from '../../api/wording/drift-words.ts';
import type { Drift } from '../../client/client.ts';
import { PROVIDER_FILTER } from '../discovery/filters.ts';
import type { PageProps } from '../page.ts';
import { Approve } from '../proposals/review.tsx';
import { linkTo } from '../route.ts';
import type { TableColumn } from '../table/column.ts';
import { filtersIn, NETWORK_FILTERS, type TableFilter } from '../table/filter.ts';
import { Table } from '../table/table.tsx';
import { fieldLabelOf } from '../../api/wording/field-labels.ts';
import { Card } from './card.tsx';
import { type DriftsProps, Ignore, StopIgnoring } from './ignore.tsx';
import { CHANGES, type DriftActionName, Propose } from './propose.tsx';
import { RemedyAll, type RemedyName, RemedySome, TITLES } from './remedy.tsx';
import { Severities } from './severities.tsx';

const FILTERS: readonly TableFilter[] = [
  { name: 'severity', title: 'Severity', options: DRIFT_SEVERITIES },
  { name: 'kind', title: 'Kind', options: DRIFT_KIND_WORDS, titleOf: fieldLabelOf },
  PROVIDER_FILTER,
  ...NETWORK_FILTERS,
  { name: 'vrf', title: 'VRF', example: 'default' },
  { name: 'network', title: 'Network', example: 'web or 10.1.0.0/24' },
  { name: 'status', title: 'Only ignored', on: 'ignored' },
];

/** The columns that appear only in a CSV export. */
const EXPORTED: readonly TableColumn<Drift>[] = [
  ...(['severity', 'kind', 'vrf', 'subject', 'id'] as const).map((name) => ({
    name,
    value: (drift: Drift) => drift[name],
  })),
  { name: 'provider', value: ({ observed }) => observed?.provider },
  { name: 'account', value: ({ observed, desired }) => observed?.account ?? desired?.account },
  { name: 'remedies', value: ({ remedies }) => remedies.join(' ') },
  { name: 'proposal', value: ({ proposal }) => proposal },
  { name: 'ignored_until', value: ({ ignored }) => ignored?.until },
];

type Action = RemedyName | DriftActionName | 'ignore' | 'unignore';
const ACTIONS: Readonly<Record<Action, string>> = {
  ...TITLES,
  ...CHANGES,
  ignore: 'Ignore',
  unignore: 'Stop ignoring',
};

const isDestructive = (action: Action) => action === 'release' || action === 'delete_subnet';

function actionsFor({ remedies, action, proposal, ignored }: Drift): Action[] {
  return [...remedies, ...(action !== null && proposal === null ? [action] : []), ignored ? 'unignore' : 'ignore'];
}

/** The page that lists how the real network differs from ippool's plan, most severe first, with the actions that resolve each drift. */
export function DriftPage(props: PageProps) {
  const { client, live, route, can } = props;
  const [form, setForm] = useState<{ readonly action: Action; readonly drifts: readonly Drift[] }>();
  const [isRemedyingAll, setRemedyingAll] = useState(false);
  const [approved, setApproved] = useState<string>();
  const { status, ...filter } = filtersIn(route.query, FILTERS);
  const canChange = can('operate');

  /** Renders a button for each action. A button acts only on the drifts that support its action. */
  const buttons = (drifts: readonly Drift[], actions: readonly Action[]) =>
    actions
      .toSorted((a, b) => Number(isDestructive(a)) - Number(isDestructive(b)))
      .map((action) => {
        const some = drifts.filter((drift) => actionsFor(drift).includes(action));
        return (
          some.length > 0 && (
            <button
              type="button"
              key={action}
              class={isDestructive(action) ? 'danger' : ''}
              onClick={() => setForm({ action, drifts: some })}
            >
              {ACTIONS[action]}
              {some.length < drifts.length && ` (${some.length})`}
            </button>
          )
        );
      });

  const card: TableColumn<Drift> = {
    name: 'problem',
    title: 'Difference',
    value: ({ problem }) => problem,
    cell: (drift) => (
      <Card drift={drift}>
        {drift.proposal !== null && can('approve') && (
          <button type="button" onClick={() => setApproved(drift.proposal ?? undefined)}>
            Approve
          </button>
        )}
        {canChange && buttons([drift], actionsFor(drift))}
      </Card>
    ),
  };

  return (
    <div class="drifts">
      <Table
        title="Drift"
        route={route}
        live={live}
        columns={[card, ...EXPORTED]}
        filters={FILTERS}
        load={({ filters, cursor, limit }) => client.drift.page({ ...filters, cursor, limit })}
        keyOf={({ id }) => id}
        note={<Severities {...props} filter={filter} />}
        path="/api/v1/drift"
        empty={
          <>
            No drift: the plan matches what the <a href={linkTo('discovery')}>providers</a> have reported, if there are
            any.
          </>
        }
        actions={
          canChange ? (drifts) => buttons(drifts, [...REMEDIES, ...DRIFT_ACTIONS, 'ignore', 'unignore']) : undefined
        }
      >
        {canChange && status === undefined && (
          <button type="button" class="primary" onClick={() => setRemedyingAll(true)}>
            Apply to all…
          </button>
        )}
      </Table>
      {isRemedyingAll && <RemedyAll client={client} filter={filter} onClose={() => setRemedyingAll(false)} />}
      {form && <ActionForm {...form} client={client} onClose={() => setForm(undefined)} />}
      {approved !== undefined && (
        <Approve client={client} proposal={{ id: approved }} onClose={() => setApproved(undefined)} />
      )}
    </div>
  );
}

function ActionForm({ action, ...props }: DriftsProps & { readonly action: Action }) {
  if (action === 'ignore') return <Ignore {...props} />;
  if (action === 'unignore') return <StopIgnoring {...props} />;
  return isChange(action) ? <Propose {...props} action={action} /> : <RemedySome {...props} remedy={action} />;
}

const isChange = (action: Action): action is DriftActionName => action in CHANGES;
