import type { PageProps } from '../page.ts';
import { type Tab, Tabs } from '../tabs.tsx';
import { Jobs } from './jobs.tsx';
import { Usage } from './usage.tsx';
import { Utilization } from './utilization.tsx';

const TABS: readonly Tab[] = [
  [undefined, 'Usage', Usage, 'read'],
  ['utilization', 'Utilization', Utilization, 'read'],
  ['jobs', 'Jobs', Jobs, 'admin'],
];

/** How the address space is used, and the jobs that run in the background. */
export function ReportsPage(props: PageProps) {
  return <Tabs {...props} label="Reports" tabs={TABS} />;
}
