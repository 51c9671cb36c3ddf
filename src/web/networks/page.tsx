/*
 * This folder has the list of networks and containers, as a tree (`paged-tree.tsx`, `tree.tsx`) or as a table (`list.tsx`). Both views
 * share the filters in `filters.ts` and the selected rows in `selection.ts`. The dialogs that add, edit, carve, split, and delete networks
 * are here too. The page of a single network is in `../network/`.
 */

import type { MenuAction } from '../menu.tsx';
import { Reserve } from '../network/range-forms.tsx';
import { FORECAST_ACTION } from '../overview/forecast-action.ts';
import type { PageProps } from '../page.ts';
import { linkTo } from '../route.ts';
import { ExportMenu } from '../table/export.tsx';
import { filtersIn } from '../table/filter.ts';
import { ActiveFilters, changeQuery, FilterBar } from '../table/filter-bar.tsx';
import { FILTERS, toQuery } from './filters.ts';
import { AddNetwork } from './forms.tsx';
import { NETWORK_LIST_COLUMNS, NetworkTable } from './list.tsx';
import { PagedTree } from './paged-tree.tsx';
import { SelectionBar } from './selection-bar.tsx';
import { useSelection } from './selection.ts';

/** The page that lists containers and networks, as a tree or as a table. */
export function NetworksPage(props: PageProps) {
  const { client, route } = props;
  const selection = useSelection(props);
  const isTable = route.query.get('view') === 'table';
  const filters = filtersIn(route.query, FILTERS);
  const hasGaps = route.query.has('free');

  const set = (changes: Readonly<Record<string, string>>) => () => changeQuery(route.query, changes);
  const visit =
    (...link: Parameters<typeof linkTo>) =>
    () =>
      location.assign(linkTo(...link));
  const menu: readonly MenuAction[] = [
    [
      isTable ? 'Show as a tree' : 'Show as a table',
      visit('networks', undefined, { view: isTable ? '' : 'table', ...filters }),
    ],
    !isTable && [hasGaps ? 'Hide free space' : 'Show free space', set({ free: hasGaps ? '' : '1' })],
    FORECAST_ACTION,
    selection.canChange && ['Reserve a range', set({ reserve: '1' })],
    selection.canChange && ['Import a file', visit('import')],
    props.can('admin') && ['Add a provider', visit('discovery', undefined, { add: '1' })],
  ];
  const add = selection.canChange && (
    <button type="button" class="primary" onClick={set({ add: '1' })}>
      Add a network
    </button>
  );

  return (
    <>
      <SelectionBar client={client} selection={selection} />
      {isTable ? (
        <NetworkTable {...props} selection={selection} menu={menu}>
          {add}
        </NetworkTable>
      ) : (
        <>
          <div class="tools">
            <h1>Networks</h1>
            <FilterBar filters={FILTERS} query={route.query} />
            <ExportMenu
              title="Networks"
              columns={NETWORK_LIST_COLUMNS}
              load={(place) => client.networks.page({ ...toQuery(filters), ...place })}
              more={menu}
            />
            {add}
          </div>
          <ActiveFilters filters={FILTERS} query={route.query} />
          <PagedTree {...props} filters={filters} selection={selection} hasGaps={hasGaps} />
        </>
      )}
      {route.query.has('reserve') && <Reserve client={client} range="" onClose={set({ reserve: '' })} />}
      {route.query.has('add') && <AddNetwork client={client} onClose={set({ add: '' })} />}
    </>
  );
}
