import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { closeOnEscape } from '../menu.tsx';
import { routeOf, setQuery } from '../route.ts';
import { siteUses } from '../session.ts';
import { useSession } from '../store.ts';
import type { TableFilter } from './filter.ts';

/** How long the user must pause typing before a search begins, in milliseconds. */
const PAUSE_MS = 150;

interface FilterProps {
  readonly filters: readonly TableFilter[];
  readonly query: URLSearchParams;
}

/** Changes some parameters in the URL, and keeps the others. */
export function changeQuery(query: URLSearchParams, changes: Readonly<Record<string, string>>): void {
  setQuery({ ...Object.fromEntries(query), ...changes });
}

const isInMenu = ({ name, hasOwnControl }: TableFilter) => name !== 'text' && !hasOwnControl;

/** The search field, and a menu with the other filters. A filter that the site does not use is left out, unless the URL sets it. */
export function FilterBar({ filters, query }: FilterProps) {
  const session = useSession();
  const more = filters.filter(isInMenu).filter(({ name }) => query.has(name) || siteUses(session, name));
  const count = more.filter(({ name }) => query.has(name)).length;
  const search = filters.find(({ name }) => name === 'text');
  return (
    <>
      {search && <SearchField filter={search} query={query} />}
      {more.length > 0 && (
        <details class="filters" onKeyDown={closeOnEscape}>
          <summary class="button">{count === 0 ? 'Filters' : `Filters (${count})`}</summary>
          <div>
            {more.map((filter) => (
              <FilterField key={filter.name} filter={filter} query={query} />
            ))}
          </div>
        </details>
      )}
    </>
  );
}

/** A search field that updates the URL when the user pauses typing. */
function SearchField({ filter, query }: { readonly filter: TableFilter; readonly query: URLSearchParams }) {
  const set = query.get('text') ?? '';
  const [text, setText] = useState(set);
  const sent = useRef(set);

  useEffect(() => {
    if (set !== sent.current) setText(set); // the search text in the URL was changed by a link, not by this field
    sent.current = set;
  }, [set]);

  useEffect(() => {
    if (text === sent.current) return;
    const timer = setTimeout(() => {
      sent.current = text;
      changeQuery(routeOf(location.hash).query, { text });
    }, PAUSE_MS);
    return () => clearTimeout(timer);
  }, [text]);

  return (
    <input
      type="search"
      aria-label={filter.title}
      placeholder={filter.example ?? filter.title}
      value={text}
      onInput={({ currentTarget }) => setText(currentTarget.value)}
    />
  );
}

function FilterField({ filter, query }: { readonly filter: TableFilter; readonly query: URLSearchParams }) {
  const { name, title, example, options, titleOf = String, on } = filter;
  const value = query.get(name) ?? '';
  const set = (next: string) => changeQuery(query, { [name]: next.trim() });

  if (on !== undefined) {
    return (
      <label class="check">
        <input
          type="checkbox"
          checked={value === on}
          onChange={({ currentTarget }) => set(currentTarget.checked ? on : '')}
        />
        {title}
      </label>
    );
  }

  return (
    <label class="field">
      <span>{title}</span>
      {options ? (
        <select value={value} onChange={({ currentTarget }) => set(currentTarget.value)}>
          <option value="">any</option>
          {options.map((option) => (
            <option key={option} value={option}>
              {titleOf(option)}
            </option>
          ))}
        </select>
      ) : (
        <TypedFilter value={value} example={example} onChange={set} />
      )}
    </label>
  );
}

interface TypedFilterProps {
  readonly value: string;
  readonly example: string | undefined;
  readonly onChange: (text: string) => void;
}

/** A filter that is applied on Enter or when it loses the focus, because a half-typed address would cause an error. */
function TypedFilter({ value, example, onChange }: TypedFilterProps) {
  const [text, setText] = useState(value);
  useLayoutEffect(() => setText(value), [value]);
  const { page, id } = routeOf(location.hash);

  // The field also loses the focus when the browser's Back leaves its page. Its text must not become a filter of the next page.
  const apply = (typed: string) => {
    const now = routeOf(location.hash);
    if (now.page === page && now.id === id) onChange(typed);
  };

  return (
    <input
      type="text"
      autocomplete="off"
      spellcheck={false}
      placeholder={example}
      value={text}
      onInput={({ currentTarget }) => setText(currentTarget.value)}
      onChange={({ currentTarget }) => apply(currentTarget.value)}
    />
  );
}

/** The filters that are set, each with a button that removes it. */
export function ActiveFilters({ filters, query }: FilterProps) {
  const active = filters.filter((filter) => isInMenu(filter) && query.has(filter.name));
  if (active.length === 0) return null;
  return (
    <p class="active">
      {active.map(({ name, title, titleOf = String, on }) => (
        <button type="button" key={name} title="Remove this filter" onClick={() => changeQuery(query, { [name]: '' })}>
          {on === undefined ? `${title}: ${titleOf(query.get(name) ?? '')}` : title} <span aria-hidden="true">×</span>
        </button>
      ))}
    </p>
  );
}
