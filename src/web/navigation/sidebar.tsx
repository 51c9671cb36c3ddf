import { useRef, useState } from 'preact/hooks';
import type { PageProps } from '../page.ts';
import { Dialog } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { type ConsoleSession, signOut } from '../session.ts';
import { Icon } from './icon.tsx';
import { type ConsolePage, GROUPS, pagesFor } from './pages.ts';

interface SidebarProps extends Pick<PageProps, 'live' | 'can'> {
  readonly session: ConsoleSession;
  /** The page that is shown. */
  readonly current: string;
  readonly onSearch: () => void;
}

/** The sidebar, with the search button, the pages, and the signed-in user. In a narrow window, it collapses to a bar with a menu. */
export function Sidebar({ live, can, session, current, onSearch }: SidebarProps) {
  const [isOpen, setOpen] = useState(false);
  const menu = useRef<HTMLButtonElement>(null);
  const close = () => {
    if (isOpen) menu.current?.focus(); // the link that has the focus is about to be hidden
    setOpen(false);
  };

  const permitted = pagesFor(can, session);
  const isListed = (each: ConsolePage) =>
    permitted.includes(each) && (each.page === current || (each.isInUse?.(session) ?? true));
  const groups = GROUPS.map(({ title, titleWithoutClouds, pages }) => ({
    title: session.has_clouds ? title : (titleWithoutClouds ?? title),
    pages: pages.filter(isListed),
  }));

  return (
    <header class={isOpen ? 'sidebar open' : 'sidebar'} onKeyDown={({ key }) => key === 'Escape' && close()}>
      <button type="button" class="skip" onClick={() => document.querySelector('main')?.focus()}>
        Skip to the content
      </button>
      <a class="brand" href={linkTo('')}>
        ippool
      </a>
      <span class={live.isLost ? 'state lost' : 'state live'} role="status">
        {live.isLost ? 'connecting …' : 'live'}
      </span>
      <button type="button" class="go" onClick={onSearch}>
        <Icon name="search" />
        <span>Search</span> <kbd>Ctrl K</kbd>
      </button>
      <button type="button" class="menu" ref={menu} aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <Icon name="menu" />
        <span class="hidden">Menu</span>
      </button>
      <nav aria-label="Pages">
        {groups
          .filter(({ pages }) => pages.length > 0)
          .map(({ title, pages }) => (
            <div key={title} role="group" aria-label={title ?? 'Inventory'}>
              {title !== undefined && <p aria-hidden="true">{title}</p>}
              {pages.map(({ page, title: name, icon }) => (
                <a key={page} href={linkTo(page)} aria-current={page === current ? 'page' : undefined} onClick={close}>
                  <Icon name={icon} />
                  {name}
                </a>
              ))}
            </div>
          ))}
      </nav>
      <div class="who">
        <span class="text" title={`role ${session.role ?? ''}`}>
          {session.actor} <small>{session.role}</small>
        </span>
        {session.has_session && <SignOut />}
      </div>
    </header>
  );
}

function SignOut() {
  const [hasFailed, setFailed] = useState(false);
  return (
    <>
      <button type="button" onClick={() => void signOut().catch(() => setFailed(true))}>
        Sign out
      </button>
      {hasFailed && (
        <Dialog title="You are still signed in" action="Try again" onClose={() => setFailed(false)} onSubmit={signOut}>
          <p>
            The service has not confirmed the sign-out. Try again when it is back, or clear this site's data in your
            browser.
          </p>
        </Dialog>
      )}
    </>
  );
}
