import type { PageProps } from '../page.ts';
import { type Tab, Tabs } from '../tabs.tsx';
import { Roles } from './roles.tsx';
import { Tenants } from './tenants.tsx';
import { TokensTab } from './tokens.tsx';
import { WebhooksTab } from './webhooks.tsx';

const TABS: readonly Tab[] = [
  [undefined, 'Tokens', TokensTab, 'admin'],
  ['roles', 'Roles', Roles, 'admin'],
  ['tenants', 'Tenants and quotas', Tenants, 'admin'],
  ['webhooks', 'Webhooks', WebhooksTab, 'admin'],
];

/** Tokens, roles, tenants, and webhooks. Only for admins. */
export function AccessPage(props: PageProps) {
  return <Tabs {...props} label="Access" tabs={TABS} />;
}
