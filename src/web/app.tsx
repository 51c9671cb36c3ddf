import { useEffect, useState } from 'preact/hooks';
import type { Permission } from '../access/permissions.ts';
import { Login } from './login.tsx';
import type { PageProps } from './page.ts';
import type { Entry } from './palette/entries.ts';
import { Palette } from './palette/palette.tsx';
import { Problem } from './parts.tsx';
import { linkTo } from './route.ts';
import { type Session, signOut } from './session.ts';
import { ShownPage } from './shown-page.tsx';
import { type Store, StoreContext } from './store.ts';

/** The pages, and what a role must permit to see them. */
const PAGES = [
  ['', 'Overview', 'read'],
  ['networks', 'Networks', 'read'],
  ['allocations', 'Allocations', 'read'],
  ['plans', 'Plans', 'read'],
  ['discovery', 'Discovery', 'read'],
  ['drift', 'Drift', 'read'],
  ['proposals', 'Proposals', 'read'],
  ['health', 'Health', 'read'],
  ['reports', 'Reports', 'read'],
  ['audit', 'Audit', 'audit'],
  ['access', 'Access', 'admin'],
  ['api', 'API', 'public'],
] as const satisfies readonly (readonly [string, string, Permission])[];
/** What the palette offers beside the pages. */
const ACTIONS = [
  ['Which network fills up first', 'forecast of when it is full', linkTo(''), 'read'],
  ['Add a network', 'or a container', linkTo('networks', undefined, { add: '1' }), 'operate'],
  ['Reserve a range', 'of addresses', linkTo('networks', undefined, { reserve: '1' }), 'operate'],
  ['New plan', 'find room for networks', linkTo('plans', 'new'), 'operate'],
  ['Add a provider', 'a cloud or a hypervisor', linkTo('discovery', undefined, { add: '1' }), 'admin'],
  ['Approve a proposal', 'those that wait', linkTo('proposals', undefined, { status: 'pending' }), 'approve'],
  ['Create a token', 'for a person or a program', linkTo('access', undefined, { add: '1' }), 'admin'],
] as const satisfies readonly (readonly [string, string, string, Permission])[];

/** The console: the page in the URL, once the store knows who is signed in. */
export function App({ store }: { readonly store: Store }) {
  const { error, session, live } = store;
  if (error !== undefined) return <Problem error={error} />;
  if (!session) return null;
  if (!live) return <Login session={session} onDone={store.identify} />;
  return (
    <StoreContext.Provider value={store}>
      <Shell store={store} session={session} live={live} />
    </StoreContext.Provider>
  );
}

interface ShellProps extends Pick<PageProps, 'live'> {
  readonly store: Store;
  readonly session: Session;
}

function Shell({ store: { client, can, route: requested }, session, live }: ShellProps) {
  const pages = PAGES.filter(([, , permission]) => can(permission));
  const isShown = pages.some(([page]) => page === requested.page);
  const route = isShown ? requested : { ...requested, page: pages[0]?.[0] ?? '', id: undefined };
  const [isSearching, setSearching] = useState(false);
  useEffect(() => {
    const open = (event: KeyboardEvent) => {
      if (event.key.toLowerCase() !== 'k' || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      setSearching(true);
    };
    addEventListener('keydown', open);
    return () => removeEventListener('keydown', open);
  }, []);
  const [, title = 'Overview'] = PAGES.find(([page]) => page === route.page) ?? [];
  useEffect(() => {
    document.title = `${title} · ippool`;
  }, [title]);
  return (
    <>
      <header>
        <a class="brand" href="#/">
          ippool
        </a>
        <nav aria-label="Pages">
          {pages.map(([page, name]) => (
            <a href={linkTo(page)} aria-current={page === route.page ? 'page' : undefined}>
              {name}
            </a>
          ))}
        </nav>
        <button type="button" class="go" onClick={() => setSearching(true)}>
          <span>
            Search <span class="wide">an address, VM, or network</span>
          </span>{' '}
          <kbd>Ctrl K</kbd>
        </button>
        <span class="who">
          <span class={live.isLost ? 'state lost' : 'state live'} role="status">
            {live.isLost ? 'connecting …' : 'live'}
          </span>
          <span title={`role ${session.role ?? ''}`}>{session.actor}</span>
          {session.csrf_token !== null && (
            <button type="button" onClick={() => void signOut(session)}>
              Sign out
            </button>
          )}
        </span>
      </header>
      <main>
        <ShownPage client={client} live={live} route={route} can={can} />
      </main>
      {isSearching && <Palette client={client} commands={commandsFor(can)} onClose={() => setSearching(false)} />}
    </>
  );
}

/** The pages and actions of the palette. */
function commandsFor(can: PageProps['can']): Entry[] {
  return [
    ...PAGES.map(
      ([page, title, permission]) => ({ kind: 'page', title, note: '', href: linkTo(page), permission }) as const,
    ),
    ...ACTIONS.map(([title, note, href, permission]) => ({ kind: 'action', title, note, href, permission }) as const),
  ].filter(({ permission }) => can(permission));
}
