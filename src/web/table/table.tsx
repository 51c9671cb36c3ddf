import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { Page } from '../../client/client.ts';
import { type Live, useLoaded } from '../live.ts';
import { Command, Pending, Problem } from '../parts.tsx';
import type { Route } from '../route.ts';
import type { Concerns } from '../store.ts';
import type { Column } from './column.ts';
import { Export } from './export.tsx';
import { type Filter, filtersIn } from './filter.ts';
import { ActiveFilters, FilterBar } from './filter-bar.tsx';
import { Grid } from './grid.tsx';
import { pageOf, type RowsRequest } from './rows.ts';
import { useScrolling } from './scrolling.ts';

/** Two pages are shown at a time, so that the list goes on without a jump, and the page never has more than 200 rows. */
const PAGE = 100;

interface TableProps<Row> {
  /** Its heading, and what the file of an export is called. */
  readonly title: string;
  /** Absent: the title. */
  readonly heading?: string;
  /** Whether it is a part of a page that has a heading already. */
  readonly isPart?: boolean;
  readonly route: Route;
  readonly live: Live | undefined;
  /** The first one should name the row, and link to it. */
  readonly columns: readonly Column<Row>[];
  readonly filters?: readonly Filter[];
  readonly load: (request: RowsRequest) => Promise<Page<Row>>;
  /** The column to sort by if the URL names none. */
  readonly defaultSort?: string;
  /** Of rows that the browser filters itself: they are loaded again when this changes. */
  readonly version?: unknown;
  /** Between the heading and the rows. */
  readonly note?: ComponentChildren;
  readonly keyOf: (row: Row) => string;
  /** Classes of a row. */
  readonly lookOf?: (row: Row) => string;
  /** Which changes concern the rows. Undefined: every change does. */
  readonly concerns?: Concerns;
  /** The same list in the API. The filters are added, unless it has a query. */
  readonly path: string;
  /** Shown if there is no row at all: the first step. */
  readonly empty: ComponentChildren;
  /** Shown if the filters leave no row. */
  readonly noMatch?: string;
  /** What one can do with the selected rows. Absent: rows are not selected. */
  readonly actions?: ((selected: readonly Row[]) => ComponentChildren) | undefined;
  /** Absent: every row can be selected. */
  readonly canSelect?: (row: Row) => boolean;
  /** Whether scrolling loads more. Not for rows that are selected, or that have something below them. */
  readonly isEndless?: boolean;
  /** Whether a request may read the whole list. All rows then come in one request, and "More" replaces them. */
  readonly isSlow?: boolean;
  /** Controls beside the search. */
  readonly tools?: ComponentChildren;
  /** Buttons beside the heading. */
  readonly children?: ComponentChildren;
}

/**
 * A list of any length, with its filters in the URL, as a page of the console shows it:
 *
 *     const COLUMNS: readonly Column<Token>[] = [{ name: 'name', title: 'Name', value: ({ name }) => name, canSort: true }];
 *
 *     <Table title="Tokens" route={route} live={live} columns={COLUMNS} filters={[TEXT_FILTER]} path="/api/v1/tokens"
 *       load={async (request) => pageOf(await client.tokens.list(), COLUMNS, request)}
 *       keyOf={({ id }) => id} empty="There is no token yet." />
 *
 * If the API has pages, `load` passes the filters and the cursor on: `({ filters, cursor, limit }) => client.auditPage(…)`.
 */
export function Table<Row>(props: TableProps<Row>) {
  const { title, route, live, columns, filters = [], load, keyOf, concerns, path, empty, actions, children } = props;
  const { noMatch = 'Nothing matches these filters.', isEndless = false, isSlow = false } = props;
  const request = { filters: filtersIn(route.query, filters), sort: route.query.get('sort') ?? props.defaultSort };
  const key = JSON.stringify([route.id, request]);
  const [place, setPlace] = useState<{ key: string; starts: readonly string[] }>({ key, starts: [] });
  const starts = place.key === key ? place.starts : [];
  const { value, error } = useLoaded(
    live,
    () => (isSlow ? onePage : twoPages)(load, request, starts.at(-1)),
    [key, starts.at(-1), props.version],
    concerns,
  );
  const [marked, mark] = useState<ReadonlySet<string>>(new Set());
  const rows = value?.rows ?? [];
  const selected = rows.filter((row) => marked.has(keyOf(row)));
  const search = new URLSearchParams(request.filters).toString();
  const isShown = value !== undefined && value.start === starts.at(-1);
  const turn = (to: readonly string[]) => {
    setPlace({ key, starts: to });
    if (isSlow) scrollTo(0, 0);
  };
  const back = (isShown || error !== undefined) && starts.length > 0 ? () => turn(starts.slice(0, -1)) : undefined;
  const more = isShown && value.next !== undefined ? () => turn([...starts, value.middle]) : undefined;
  const list = useRef<HTMLElement>(null);
  useScrolling(isEndless ? list : undefined, value?.start, { back, more });
  const toTop = () => {
    setPlace({ key, starts: [] });
    scrollTo(0, 0);
  };
  const command = (
    <Command path={search === '' || path.includes('?') || props.version !== undefined ? path : `${path}?${search}`} />
  );
  return (
    <section class="list" ref={list}>
      <div class="tools">
        {props.isPart ? <h2 class="hidden">{title}</h2> : <h1>{props.heading ?? title}</h1>}
        <FilterBar filters={filters} query={route.query} />
        {props.tools}
        <Export
          title={title}
          columns={columns.filter((column) => column.title !== '')}
          load={(place) => load({ ...request, ...place })}
        />
        {children}
      </div>
      {props.note}
      <ActiveFilters filters={filters} query={route.query} />
      {isSlow && !value ? <Pending error={error} /> : <Problem error={error} />}
      {isEndless && command}
      {(back ?? value?.start) !== undefined && (
        <button type="button" class="more" onClick={back}>
          Back
        </button>
      )}
      {rows.length > 0 && (
        <Grid
          columns={columns}
          rows={rows}
          keyOf={keyOf}
          query={route.query}
          sort={request.sort}
          lookOf={props.lookOf}
          canSelect={props.canSelect}
          {...(actions && { marked, mark })}
        />
      )}
      {value?.rows.length === 0 && <div class="empty">{search === '' ? empty : noMatch}</div>}
      {value?.next !== undefined && (
        <button type="button" class="more" onClick={more}>
          More
        </button>
      )}
      {actions && selected.length > 0 && (
        <div class="selection" role="group" aria-label="Selected rows">
          <span role="status">{selected.length} selected</span>
          {actions(selected)}
          <button type="button" onClick={() => mark(new Set())}>
            Clear
          </button>
        </div>
      )}
      {isEndless && starts.length > 1 && (
        <div class="selection">
          <button type="button" onClick={toTop}>
            To the top
          </button>
        </div>
      )}
      {!isEndless && command}
    </section>
  );
}

export interface LocalTableProps<Row> extends Omit<TableProps<Row>, 'load' | 'live' | 'version' | 'concerns'> {
  readonly rows: readonly Row[];
}

/** A table of rows that the page has already, because the service returns them as a whole. */
export function LocalTable<Row extends object>({ rows, ...props }: LocalTableProps<Row>) {
  return (
    <Table
      {...props}
      live={undefined}
      version={rows}
      load={(request) => Promise.resolve(pageOf(rows, props.columns, request))}
    />
  );
}

type Load<Row> = (request: RowsRequest) => Promise<Page<Row>>;

/** The rows, where they and the second page begin, and where the list goes on. */
type Shown<Row> = { readonly rows: readonly Row[]; readonly start: string | undefined } & (
  { readonly next: undefined } | { readonly middle: string; readonly next: string | undefined }
);

async function twoPages<Row>(
  load: Load<Row>,
  request: Omit<RowsRequest, 'cursor' | 'limit'>,
  cursor?: string,
): Promise<Shown<Row>> {
  const { rows, next: middle } = await load({ ...request, cursor, limit: PAGE });
  if (middle === undefined) return { rows, start: cursor, next: undefined };
  const second = await load({ ...request, cursor: middle, limit: PAGE });
  return { rows: [...rows, ...second.rows], start: cursor, middle, next: second.next };
}

/** As {@link twoPages}, without a place in the middle. */
async function onePage<Row>(
  load: Load<Row>,
  request: Omit<RowsRequest, 'cursor' | 'limit'>,
  cursor?: string,
): Promise<Shown<Row>> {
  const { rows, next } = await load({ ...request, cursor, limit: 2 * PAGE });
  return next === undefined ? { rows, start: cursor, next } : { rows, start: cursor, middle: next, next };
}
