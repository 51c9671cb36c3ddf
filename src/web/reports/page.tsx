import type { PageProps } from '../page.ts';
import { type Tab, Tabs } from '../tabs.tsx';
import { JobsTab } from './jobs.tsx';
import { SummaryTab } from './summary.tsx';
import { UsageTab } from './usage.tsx';
import { Utilization } from './utilization.tsx';

const TABS: readonly Tab[] = [
  [undefined, 'Usage', UsageTab, 'read'],
  ['summary', 'Summary', SummaryTab, 'read'],
  ['utilization', 'Utilization', Utilization, 'read'],
  ['jobs', 'Jobs', JobsTab, 'admin'],
];

/** How the address space is used, and the jobs that run in the background. */
export function ReportsPage(props: PageProps) {
  return <Tabs {...props} label="Reports" tabs={TABS} />;
}
