import { FindingsTab } from '../checks/findings.tsx';
import { Integrity } from '../checks/integrity.tsx';
import { RecommendationsTab } from '../checks/recommendations.tsx';
import type { PageProps } from '../page.ts';
import { type Tab, Tabs } from '../tabs.tsx';
import { JobsTab } from './jobs.tsx';
import { SummaryTab } from './summary.tsx';
import { UsageTab } from './usage.tsx';
import { Utilization } from './utilization.tsx';

const TABS: readonly Tab[] = [
  [undefined, 'Usage over time', UsageTab, 'read'],
  ['summary', 'Summary', SummaryTab, 'read'],
  ['utilization', 'Utilization', Utilization, 'read'],
  // These three read every allocation, so they run on request instead of after each change.
  ['checks', 'Checks', FindingsTab, 'read'],
  ['recommendations', 'Recommendations', RecommendationsTab, 'read'],
  ['integrity', 'Data integrity', Integrity, 'audit'],
  ['jobs', 'Jobs', JobsTab, 'admin'],
];

/** How the address space is used, the checks of its records, and the jobs that run in the background. */
export function ReportsPage(props: PageProps) {
  return <Tabs {...props} label="Reports" tabs={TABS} />;
}
