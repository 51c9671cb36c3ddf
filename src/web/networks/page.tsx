/*
 * This folder has the list of networks and containers, as a tree (`paged-tree.tsx`, `tree.tsx`) or as a table (`list.tsx`). Both views
 * share the filters in `filters.ts` and the selected rows in `selection.ts`. The dialogs that add, edit, carve, split, and delete networks
 * are here too. The page of a single network is in `../network/`.
 */

import { Reserve } from '../network/range-forms.tsx';
import { ForecastLink } from '../overview/forecast-link.tsx';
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
  const views = [
    ['Tree', linkTo('networks', undefined, filters), !isTable],
    ['Table', linkTo('networks', undefined, { view: 'table', ...filters }), isTable],
  ] as const;
  const tools = (
    <>
      <span class="views">
        {views.map(([title, href, isCurrent]) => (
          <a key={title} class="button" href={href} aria-current={isCurrent ? 'true' : undefined}>
            {title}
          </a>
        ))}
      </span>
      {selection.canChange && (
        <>
          <button type="button" onClick={() => changeQuery(route.query, { reserve: '1' })}>
            Reserve a range
          </button>
          <a class="button" href={linkTo('import')}>
            Import
          </a>
          <button type="button" class="primary" onClick={() => changeQuery(route.query, { add: '1' })}>
            Add a network
          </button>
        </>
      )}
    </>
  );
  return (
    <>
      <SelectionBar client={client} selection={selection} />
      {isTable ? (
        <NetworkTable {...props} selection={selection}>
          {tools}
        </NetworkTable>
      ) : (
        <>
          <div class="tools">
            <h1>Networks</h1>
            <ForecastLink />
            <FilterBar filters={FILTERS} query={route.query} />
            <ExportMenu
              title="Networks"
              columns={NETWORK_LIST_COLUMNS}
              load={(place) => client.networks.page({ ...toQuery(filters), ...place })}
            />
            {tools}
          </div>
          <ActiveFilters filters={FILTERS} query={route.query} />
          <PagedTree {...props} filters={filters} selection={selection} />
        </>
      )}
      {route.query.has('reserve') && (
        <Reserve client={client} range="" onClose={() => changeQuery(route.query, { reserve: '' })} />
      )}
      {route.query.has('add') && <AddNetwork client={client} onClose={() => changeQuery(route.query, { add: '' })} />}
    </>
  );
}
