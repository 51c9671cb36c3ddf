/** The page that a URL selects, such as `#/networks/net_1?filter=web`. It is in the fragment, so the server serves only one page. */
export interface Route {
  readonly page: string;
  readonly id: string | undefined;
  readonly query: URLSearchParams;
  /** The ID is not valid percent-encoding. */
  readonly isMalformed?: true;
}

export function routeOf(hash: string): Route {
  const [path = '', search] = hash.replace(/^#\/?/, '').split('?');
  const [page = '', ...rest] = path.split('/');
  const id = rest.join('/').replace(/\/$/, ''); // a typed CIDR has a slash
  const query = new URLSearchParams(search);
  // Bookmarks may lead to #/health, whose tabs are in Reports.
  if (page === 'health') return { page: 'reports', id: id || 'checks', query };
  try {
    return { page, id: id === '' ? undefined : decodeURIComponent(id), query };
  } catch {
    return { page, id: undefined, query, isMalformed: true };
  }
}

export function linkTo(page: string, id?: string, query: Readonly<Record<string, string>> = {}): string {
  const set = Object.entries(query).filter(([, value]) => value !== '');
  const search = new URLSearchParams(set).toString();
  return `#/${page}${id === undefined ? '' : `/${encodeURIComponent(id)}`}${search === '' ? '' : `?${search}`}`;
}

/** Changes the query of this page without a new entry in the history of the browser. */
export function setQuery(query: Readonly<Record<string, string>>): void {
  const { page, id } = routeOf(location.hash);
  history.replaceState(null, '', linkTo(page, id, query));
  // The browser fires some events in the middle of a render, as when a field is removed. A render within that render would break the page.
  queueMicrotask(() => dispatchEvent(new HashChangeEvent('hashchange')));
}
