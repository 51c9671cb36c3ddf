import type { ListedPlan } from '../../client/client.ts';
import type { PageProps } from '../page.ts';
import { LocalTime } from '../parts.tsx';
import { isKnownUser } from '../session.ts';
import type { TableColumn } from '../table/column.ts';
import { Table } from '../table/table.tsx';
import { filtersIn, NETWORK_FILTERS, splitFilters, TEXT_FILTER } from '../table/filter.ts';
import { pageOf, type RowsRequest } from '../table/rows.ts';
import { linkTo } from '../route.ts';
import { NewPlan } from './new-plan.tsx';
import { SavedPlanView } from './saved-plan.tsx';

const COLUMNS: readonly TableColumn<ListedPlan>[] = [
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
  {
    name: 'user',
    title: 'By',
    look: 'wide text',
    isNeededFor: ({ user }) => isKnownUser(user),
    value: ({ user }) => user,
  },
  {
    name: 'updated_at',
    title: 'Changed',
    look: 'medium',
    canSort: true,
    value: ({ updated_at }) => updated_at,
    cell: ({ updated_at }) => <LocalTime at={updated_at} />,
  },
];
const FILTERS = [
  TEXT_FILTER,
  { name: 'status', title: 'Status', options: ['open', 'applied'] },
  ...NETWORK_FILTERS,
] as const;

/** Plans: the list, one of them, or the form for a new one. */
export function PlansPage(props: PageProps) {
  const { id } = props.route;
  if (id === undefined) return <PlanList {...props} />;
  return id === 'new' ? <NewPlan {...props} /> : <SavedPlanView {...props} id={id} />;
}

function PlanList({ client, live, route, can }: PageProps) {
  const load = async (request: RowsRequest) => {
    const { ofNetworks, filters } = splitFilters(request.filters);
    return pageOf(await client.plans.list(ofNetworks), COLUMNS, { ...request, filters });
  };
  const search = new URLSearchParams(filtersIn(route.query, NETWORK_FILTERS)).toString();
  return (
    <Table
      title="Plans"
      route={route}
      live={live}
      load={load}
      columns={COLUMNS}
      filters={FILTERS}
      keyOf={({ id }) => id}
      concerns={({ type }) => type.startsWith('plan_')}
      path={`/api/v1/plans${route.query.size === 0 ? '' : `?${search}`}`}
      empty="There is no plan yet. In a new plan, you say how many hosts each network needs, and ippool finds room for them."
    >
      {can('operate') && (
        <a class="button primary" href={linkTo('plans', 'new')}>
          New plan
        </a>
      )}
    </Table>
  );
}
