import { Tenants } from './tenants.tsx';
import { Tokens } from './tokens.tsx';
import { Webhooks } from './webhooks.tsx';
import type { PageProps } from '../page.ts';
import { linkTo } from '../route.ts';

const PARTS = [
  [undefined, 'Tokens', Tokens],
  ['tenants', 'Tenants and quotas', Tenants],
  ['webhooks', 'Webhooks', Webhooks],
] as const;

/** Who may do what, and who hears of it. Only for admins. */
export function AccessPage(props: PageProps) {
  const { id } = props.route;
  const [, , Part = Tokens] = PARTS.find(([part]) => part === id) ?? [];
  return (
    <>
      <nav class="parts" aria-label="Access">
        {PARTS.map(([part, title]) => (
          <a key={title} href={linkTo('access', part)} aria-current={part === id ? 'page' : undefined}>
            {title}
          </a>
        ))}
      </nav>
      <Part key={id} {...props} />
    </>
  );
}
