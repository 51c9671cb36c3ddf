/*
 * `Table` is the list that most pages use. A page describes its `TableColumn`s and `TableFilter`s, and passes a `load` function that
 * returns one page of rows for a `RowsRequest`. The table keeps the filters and the sort order in the URL, and handles paging, selection,
 * and export; `grid.tsx` renders the rows. For a list that the API returns whole, `pageOf` (`rows.ts`) filters and sorts in the browser.
 */

import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { Page } from '../../client/client.ts';
import { type Live, useLoaded } from '../live.ts';
import type { MenuAction } from '../menu.tsx';
import { CurlCommand, ErrorMessage, Pending } from '../parts.tsx';
import type { Route } from '../route.ts';
import type { Concerns } from '../store.ts';
import type { TableColumn } from './column.ts';
import { ExportMenu } from './export.tsx';
import { filtersIn, type TableFilter } from './filter.ts';
import { ActiveFilters, FilterBar } from './filter-bar.tsx';
import { TableGrid } from './grid.tsx';
import { RowCount } from './row-count.tsx';
import { pageOf, type RowsRequest } from './rows.ts';
import { useScrolling } from './scrolling.ts';

/** The page size. Two pages are shown at a time, so the list continues without a jump and never has more than 200 rows. */
const PAGE = 100;

interface TableProps<Row> {
  /** The table's heading, which also names an exported file. */
  readonly title: string;
  /** A heading to show instead of the title. */
  readonly heading?: string;
  /** Whether the table is part of a page that already has a heading. */
  readonly isPart?: boolean;
  readonly route: Route;
  readonly live: Live | undefined;
  /** The first column should name the row and link to it. */
  readonly columns: readonly TableColumn<Row>[];
  /** The columns of an export, if `columns` has only those that the user has chosen. */
  readonly exported?: readonly TableColumn<Row>[];
  readonly filters?: readonly TableFilter[];
  readonly load: (request: RowsRequest) => Promise<Page<Row>>;
  /** The column to sort by if the URL names none. */
  readonly defaultSort?: string;
  /** For rows that are filtered in the browser: the table calls `load` again when this value changes. */
  readonly version?: unknown;
  /** Content to show between the heading and the rows. */
  readonly note?: ComponentChildren;
  readonly keyOf: (row: Row) => string;
  /** Returns the CSS classes of a row. */
  readonly lookOf?: (row: Row) => string;
  /** Selects the changes that cause a reload. By default, all do. */
  readonly concerns?: Concerns;
  /** The API path of the same list, for the curl command. The filters are appended unless it has a query or `version` is set. */
  readonly path: string;
  /** The content to show if there are no rows at all. It should suggest the first step. */
  readonly empty: ComponentChildren;
  /** Shown if the filters leave no row. */
  readonly noMatch?: string;
  /** Renders the buttons for the selected rows. If it is absent, rows cannot be selected. */
  readonly actions?: ((selected: readonly Row[]) => ComponentChildren) | undefined;
  /** Whether a row can be selected. By default, every row can. */
  readonly canSelect?: (row: Row) => boolean;
  /** Whether scrolling loads more rows. Do not set it if rows can be selected, or if the page has content below the table. */
  readonly isEndless?: boolean;
  /** Whether each request may make the service scan the whole list. Both pages are then loaded at once, and "More" replaces both. */
  readonly isSlow?: boolean;
  /** Controls beside the search. */
  readonly tools?: ComponentChildren;
  /** The rare actions, which go into a menu. */
  readonly menu?: readonly MenuAction[];
  /** The primary action. */
  readonly children?: ComponentChildren;
}

/**
 * A list of any length, with its filters in the URL, as a page of the console shows it:
 *
 *     const COLUMNS: readonly TableColumn<Token>[] = [{ name: 'name', title: 'Name', value: ({ name }) => name, canSort: true }];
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
    async () => ({
      ...(await (isSlow ? onePage : twoPages)(load, request, starts.at(-1))),
      skipped: starts.length * (isSlow ? 2 * PAGE : PAGE),
    }),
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
    <CurlCommand
      path={search === '' || path.includes('?') || props.version !== undefined ? path : `${path}?${search}`}
    />
  );
  return (
    <section class="list" ref={list}>
      <div class="tools">
        {props.isPart ? <h2 class="hidden">{title}</h2> : <h1>{props.heading ?? title}</h1>}
        <FilterBar filters={filters} query={route.query} />
        {props.tools}
        <ExportMenu
          title={title}
          columns={props.exported ?? columns.filter((column) => column.title !== '')}
          load={(place) => load({ ...request, ...place })}
          more={props.menu}
        />
        {children}
      </div>
      {props.note}
      <ActiveFilters filters={filters} query={route.query} />
      {isSlow && !value ? <Pending error={error} /> : <ErrorMessage error={error} />}
      {isEndless && command}
      {value && <RowCount skipped={value.skipped} shown={rows.length} hasMore={value.next !== undefined} />}
      {(back ?? value?.start) !== undefined && (
        <button type="button" class="more" onClick={back}>
          Back
        </button>
      )}
      {rows.length > 0 && (
        <TableGrid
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
          <button type="button" class="plain" onClick={() => mark(new Set())}>
            Clear
          </button>
          {actions(selected)}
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

/** A table of rows that are already loaded, for lists that the service returns without paging. */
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

/** The visible rows, with the cursors of their first page (`start`), their second page (`middle`), and the following page (`next`). */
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

/** Loads as many rows as {@link twoPages} in a single request. There is no cursor in the middle, so `middle` equals `next`. */
async function onePage<Row>(
  load: Load<Row>,
  request: Omit<RowsRequest, 'cursor' | 'limit'>,
  cursor?: string,
): Promise<Shown<Row>> {
  const { rows, next } = await load({ ...request, cursor, limit: 2 * PAGE });
  return next === undefined ? { rows, start: cursor, next } : { rows, start: cursor, middle: next, next };
}
