/*
 * The console is a single-page Preact application. `main.tsx` creates the `ConsoleStore`, which loads the session, opens the stream of
 * changes (`connection.ts`), and renders `App` whenever its state changes. `App` shows the sidebar and the page that the URL's fragment
 * selects (`route.ts`, `shown-page.tsx`).
 *
 * Every page receives `PageProps`, and loads its data with `useLoaded` (`live.ts`); `load.ts` decides when to reload it. Most pages are
 * built from `table/` and from the dialogs and fields in `parts.tsx`. A prop called `look` holds CSS classes.
 */

import { useEffect, useState } from 'preact/hooks';
import { LoginPage } from './login.tsx';
import { pagesFor, paletteEntriesFor } from './navigation/pages.ts';
import { Sidebar } from './navigation/sidebar.tsx';
import { NetworkDirectory } from './networks/names.tsx';
import type { PageProps } from './page.ts';
import { Palette } from './palette/palette.tsx';
import { ErrorMessage } from './parts.tsx';
import { linkTo } from './route.ts';
import { SecretDialog } from './secrets.tsx';
import type { ConsoleSession } from './session.ts';
import { ShownPage } from './shown-page.tsx';
import { type ConsoleStore, StoreContext } from './store.ts';

/** The root component. New secrets are shown above whatever else it shows. */
export function App({ store }: { readonly store: ConsoleStore }) {
  return (
    <StoreContext.Provider value={store}>
      <Screen store={store} />
      {store.secrets.map((secret) => (
        <SecretDialog key={secret} secret={secret} onDone={() => store.dismissSecret(secret)} />
      ))}
    </StoreContext.Provider>
  );
}

/** Once the session has loaded, shows the sign-in page or the page that the URL selects. A later outage leaves that page open. */
function Screen({ store }: { readonly store: ConsoleStore }) {
  const { error, session, live } = store;
  if (session && live) return <Shell store={store} session={session} live={live} />;
  if (session) return <LoginPage session={session} onDone={store.identify} />;
  if (error === undefined) return null;
  return (
    <main class="login">
      <h1>ippool</h1>
      <Outage error={error} />
    </main>
  );
}

function Outage({ error }: { readonly error: unknown }) {
  return (
    <>
      <ErrorMessage error={error} />
      <p class="hint">
        This page tries again by itself. To find the cause, run <code>ippool doctor</code> on the server.
      </p>
    </>
  );
}

interface ShellProps extends Pick<PageProps, 'live'> {
  readonly store: ConsoleStore;
  readonly session: ConsoleSession;
}

function Shell({ store, session, live }: ShellProps) {
  const { client, can, route: requested, warnings } = store;
  const pages = pagesFor(can, session);
  const isShown = pages.some(({ page }) => page === requested.page);
  const route = isShown ? requested : { ...requested, page: pages[0]?.page ?? '', id: undefined };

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

  const title = pages.find(({ page }) => page === route.page)?.title ?? 'Overview';
  useEffect(() => {
    document.title = `${title} · ippool`;
  }, [title]);

  return (
    <>
      <Sidebar live={live} can={can} session={session} current={route.page} onSearch={() => setSearching(true)} />
      <main tabIndex={-1}>
        {session.is_demo && (
          <p class="caution demo">This is a demo: its hypervisors and VMs are invented, and nothing is saved.</p>
        )}
        {/* The overview shows an outage in place of its verdict. */}
        {route.page !== '' && store.error !== undefined && <Outage error={store.error} />}
        {warnings.map((text) => (
          <p key={text} class="caution" role="alert">
            <span>{text}</span>
            <button type="button" onClick={() => store.dismiss(text)}>
              Dismiss
            </button>
          </p>
        ))}
        {route.isMalformed ? (
          <MalformedLink page={route.page} title={title} />
        ) : (
          <NetworkDirectory client={client} live={live}>
            <ShownPage client={client} live={live} route={route} can={can} />
          </NetworkDirectory>
        )}
      </main>
      {isSearching && (
        <Palette client={client} commands={paletteEntriesFor(can, session)} onClose={() => setSearching(false)} />
      )}
    </>
  );
}

function MalformedLink({ page, title }: { readonly page: string; readonly title: string }) {
  return (
    <>
      <h1>This link is malformed</h1>
      <p class="problem" role="alert">
        <code>{location.hash}</code> has a % that does not encode a character. Check that the link was copied
        completely.
      </p>
      <a class="button" href={linkTo(page)}>
        Go to {title}
      </a>
    </>
  );
}
