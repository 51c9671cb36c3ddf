import type { PageProps } from '../page.ts';
import { type Tab, Tabs } from '../tabs.tsx';
import { Accounts } from './accounts.tsx';
import { Jobs } from './jobs.tsx';
import { Providers } from './providers.tsx';
import { Resources } from './resources.tsx';

const TABS: readonly Tab[] = [
  [undefined, 'Providers', Providers, 'operate'],
  ['accounts', 'Accounts', Accounts, 'read'],
  ['resources', 'Resources', Resources, 'read'],
  ['jobs', 'Jobs', Jobs, 'operate'],
];

/** The clouds and hypervisors that ippool reads, and what they report. */
export function DiscoveryPage(props: PageProps) {
  return <Tabs {...props} label="Discovery" tabs={TABS} />;
}
