import type { ComponentType } from 'preact';
import type { Permission } from '../access/permissions.ts';
import type { PageProps } from './page.ts';
import { linkTo } from './route.ts';

/** A part of a page: its id in the URL (none for the first), its title, its content, and what a role must permit to see it. */
export type Tab = readonly [string | undefined, string, ComponentType<PageProps>, Permission];

/** A page with several parts, of which the URL selects one. */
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
