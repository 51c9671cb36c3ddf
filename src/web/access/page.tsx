import type { PageProps } from '../page.ts';
import { type Tab, Tabs } from '../tabs.tsx';
import { Roles } from './roles.tsx';
import { Tenants } from './tenants.tsx';
import { Tokens } from './tokens.tsx';
import { Webhooks } from './webhooks.tsx';

const TABS: readonly Tab[] = [
  [undefined, 'Tokens', Tokens, 'GET /api/v1/tokens'],
  ['roles', 'Roles', Roles, 'GET /api/v1/tokens'],
  ['tenants', 'Tenants and quotas', Tenants, 'GET /api/v1/tenants'],
  ['webhooks', 'Webhooks', Webhooks, 'GET /api/v1/webhooks'],
];

/** Tokens, roles, tenants, and webhooks. Only for admins. */
export function AccessPage(props: PageProps) {
  return <Tabs {...props} label="Access" tabs={TABS} />;
}
