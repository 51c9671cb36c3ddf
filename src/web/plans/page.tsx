import type { ListedPlan } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { Pending, Problem, Time } from '../parts.tsx';
import type { Column } from '../table/column.ts';
import { LocalTable } from '../table/table.tsx';
import { TEXT_FILTER } from '../table/filter.ts';
import { linkTo } from '../route.ts';
import { NewPlan } from './new-plan.tsx';
import { SavedPlan } from './saved-plan.tsx';

const COLUMNS: readonly Column<ListedPlan>[] = [
  {
    name: 'name',
    title: 'Plan',
    look: 'text',
    canSort: true,
    value: ({ name }) => name,
    cell: ({ id, name }) => <a href={linkTo('plans', id)}>{name || id}</a>,
  },
  { name: 'container', title: 'In', look: 'address', canSort: true, value: ({ container }) => container },
  { name: 'vrf', title: 'VRF', look: 'wide', value: ({ vrf }) => vrf },
  {
    name: 'status',
    title: 'Status',
    canSort: true,
    value: ({ status }) => status,
    cell: ({ status, complete }) => (
      <>
        <span class={`tag ${status}`}>{status}</span> {!complete && <span class="tag warning">incomplete</span>}
      </>
    ),
  },
  { name: 'block_count', title: 'Blocks', look: 'medium', canSort: true, value: ({ block_count }) => block_count },
  { name: 'user', title: 'By', look: 'wide text', value: ({ user }) => user },
  {
    name: 'updated_at',
    title: 'Changed',
    look: 'medium',
    canSort: true,
    value: ({ updated_at }) => updated_at,
    cell: ({ updated_at }) => <Time at={updated_at} />,
  },
];
const FILTERS = [TEXT_FILTER, { name: 'status', title: 'Status', options: ['open', 'applied'] }] as const;

/** Plans: the list, one of them, or the form for a new one. */
export function PlansPage(props: PageProps) {
  const { id } = props.route;
  if (id === undefined) return <PlanList {...props} />;
  return id === 'new' ? <NewPlan {...props} /> : <SavedPlan {...props} id={id} />;
}

function PlanList({ client, live, route, can }: PageProps) {
  const { value, error } = useLoaded(
    live,
    () => client.plans.list(),
    [client],
    ({ type }) => type.startsWith('plan_'),
  );
  if (!value) return <Pending error={error} />;
  return (
    <LocalTable
      title="Plans"
      route={route}
      rows={value}
      columns={COLUMNS}
      filters={FILTERS}
      keyOf={({ id }) => id}
      note={<Problem error={error} />}
      path="/api/v1/plans"
      empty="There is no plan yet. In a new plan, you say how many hosts each network needs, and ippool finds room for them."
    >
      {can('POST /api/v1/plans') && (
        <a class="button primary" href={linkTo('plans', 'new')}>
          New plan
        </a>
      )}
    </LocalTable>
  );
}
