import { useLoaded } from './live.ts';
import { NetworkPage } from './network/page.tsx';
import { OverviewPage } from './overview/page.tsx';
import type { PageProps } from './page.ts';
import type { Route } from './route.ts';

const loadOthers = () => import('./other-pages.tsx');
/**
 * Whether a page is in the script that loads first. That script contains only the pages that people keep open, because the other pages
 * would delay them on a slow machine.
 */
const isInFirstScript = ({ page, id }: Route) => page === '' || (page === 'networks' && id !== undefined);
const keyOf = ({ page, id = '' }: Route) => `${page}/${id}`;

/** Requests the script of a page ahead of time. If that fails, the page says so. */
export function preloadPage(route: Route): void {
  if (!isInFirstScript(route)) loadOthers().catch(() => undefined);
}

/** Renders the page that the URL selects. */
export function ShownPage(props: PageProps) {
  const { route } = props;
  if (!isInFirstScript(route)) return <OnDemand {...props} />;
  if (route.page === '') return <OverviewPage {...props} />;
  return <NetworkPage key={keyOf(route)} {...props} id={route.id ?? ''} />;
}

function OnDemand(props: PageProps) {
  const { value: others, error } = useLoaded(undefined, loadOthers, []);
  if (others) return <others.OtherPage key={keyOf(props.route)} {...props} />;
  if (error === undefined) return null;
  return (
    <p class="problem" role="alert">
      This page has not arrived: the service was updated, or did not respond.{' '}
      <button type="button" onClick={() => location.reload()}>
        Load again
      </button>
    </p>
  );
}
