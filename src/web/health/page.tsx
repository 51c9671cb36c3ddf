import type { PageProps } from '../page.ts';
import { type Tab, Tabs } from '../tabs.tsx';
import { Findings } from './findings.tsx';
import { Integrity } from './integrity.tsx';
import { Recommendations } from './recommendations.tsx';

const TABS: readonly Tab[] = [
  [undefined, 'Findings', Findings, 'read'],
  ['recommendations', 'Recommendations', Recommendations, 'read'],
  ['integrity', 'Integrity', Integrity, 'audit'],
];

/** What is wrong, and what helps. Its checks read every allocation, so they run on request and not after each change. */
export function HealthPage(props: PageProps) {
  return <Tabs {...props} label="Health" tabs={TABS} />;
}
