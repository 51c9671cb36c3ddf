import { siteUses } from '../session.ts';
import { useSession } from '../store.ts';
import type { TableColumn } from './column.ts';
import { changeQuery } from './filter-bar.tsx';

interface GridProps<Row> {
  readonly columns: readonly TableColumn<Row>[];
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string;
  readonly query: URLSearchParams;
  /** The column that the rows are sorted by, with a `-` before it for the reverse order. */
  readonly sort: string | undefined;
  /** Returns the CSS classes of a row. */
  readonly lookOf?: ((row: Row) => string) | undefined;
  readonly canSelect?: ((row: Row) => boolean) | undefined;
  /** The keys of the selected rows. If it is absent, rows cannot be selected. */
  readonly marked?: ReadonlySet<string>;
  readonly mark?: (keys: ReadonlySet<string>) => void;
}

/** The rows of a table below the titles of its columns. */
export function TableGrid<Row>(props: GridProps<Row>) {
  const { columns, rows, keyOf, query, sort, lookOf, canSelect = () => true, marked, mark } = props;
  const session = useSession();
  const shown = columns.filter(({ name, title, cell, value, isNeededFor }) => {
    if (title === undefined) return false;
    if (isNeededFor) return rows.some(isNeededFor);
    return (
      cell !== undefined ||
      ((name !== 'vrf' || siteUses(session, name)) && rows.some((row) => (value(row) ?? '') !== ''))
    );
  });

  const toggle = (key: string) => {
    const next = new Set(marked);
    if (!next.delete(key)) next.add(key);
    mark?.(next);
  };
  const selectable = rows.filter(canSelect);
  const areAll = marked !== undefined && selectable.length > 0 && selectable.every((row) => marked.has(keyOf(row)));

  return (
    <table>
      <thead>
        <tr>
          {mark && (
            <th class="mark">
              <input
                type="checkbox"
                aria-label="Select all rows on this page"
                checked={areAll}
                disabled={selectable.length === 0}
                onChange={() => mark(new Set(areAll ? [] : selectable.map(keyOf)))}
              />
            </th>
          )}
          {shown.map((column) => (
            <Heading key={column.name} column={column} query={query} sort={sort} />
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={keyOf(row)} class={lookOf?.(row)}>
            {marked && (
              <td class="mark">
                {canSelect(row) && (
                  <input
                    type="checkbox"
                    aria-label={`Select ${String(shown[0]?.value(row) ?? '')}`}
                    checked={marked.has(keyOf(row))}
                    onChange={() => toggle(keyOf(row))}
                  />
                )}
              </td>
            )}
            {shown.map(({ name, look = '', cell, value }) => (
              <td key={name} class={look}>
                {cell ? cell(row) : value(row)}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** The title of a column. If the list can be sorted by it, a click does that, and another one reverses the order. */
function Heading<Row>({
  column,
  query,
  sort,
}: Pick<GridProps<Row>, 'query' | 'sort'> & { readonly column: TableColumn<Row> }) {
  const { title, look = '', canSort, sortKey: name = column.name } = column;
  if (title === '') return <td class={look} />;
  if (!canSort) return <th class={look}>{title}</th>;
  const isUp = sort === name;
  const isDown = sort === `-${name}`;
  const next = isUp && canSort === true ? `-${name}` : name;
  return (
    <th class={look} aria-sort={isUp ? 'ascending' : isDown ? 'descending' : 'none'}>
      <button type="button" class="sort" onClick={() => changeQuery(query, { sort: next })}>
        {title} <span aria-hidden="true">{isUp ? '↑' : isDown ? '↓' : ''}</span>
      </button>
    </th>
  );
}
