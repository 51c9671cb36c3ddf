/*
 * The discovery page has four tabs, each in its own file: the providers that ippool reads, their accounts, the resources that they have
 * reported, and their syncs (`jobs.tsx`). `use-providers.ts` polls the state of the syncs. The dialogs that act on a provider are in
 * `provider-form.tsx`, `provider-actions.tsx`, and `freeze.tsx`.
 */

import type { PageProps } from '../page.ts';
import { type Tab, Tabs } from '../tabs.tsx';
import { AccountsTab } from './accounts.tsx';
import { SyncsTab } from './jobs.tsx';
import { ProvidersTab } from './providers.tsx';
import { Resources } from './resources.tsx';

const TABS: readonly Tab[] = [
  [undefined, 'Providers', ProvidersTab, 'operate'],
  ['accounts', 'Accounts', AccountsTab, 'read'],
  ['resources', 'Resources', Resources, 'read'],
  ['jobs', 'Jobs', SyncsTab, 'operate'],
];

/** The clouds and hypervisors that ippool reads, and what they report. */
export function DiscoveryPage(props: PageProps) {
  return <Tabs {...props} label="Discovery" tabs={TABS} />;
}
