import type { ComponentType } from 'preact';
import type { Permission } from '../core/access/permissions.ts';
import type { PageProps } from './page.ts';
import { linkTo } from './route.ts';

/** A tab's ID in the URL (undefined for the first tab), title, component, and required permission. */
export type Tab = readonly [string | undefined, string, ComponentType<PageProps>, Permission];

/** A page with tabs. The URL selects the current tab. */
export function Tabs({ label, tabs, ...props }: PageProps & { readonly label: string; readonly tabs: readonly Tab[] }) {
  const { route, can } = props;
  const shown = tabs.filter(([, , , permission]) => can(permission));
  const [current, , Content] = shown.find(([id]) => id === route.id) ?? shown[0] ?? [];
  return (
    <>
      <nav class="parts" aria-label={label}>
        {shown.map(([id, title]) => (
          <a key={title} href={linkTo(route.page, id)} aria-current={id === current ? 'page' : undefined}>
            {title}
          </a>
        ))}
      </nav>
      {Content && <Content {...props} />}
    </>
  );
}
