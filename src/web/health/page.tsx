/*
 * The health page has three tabs, each in its own file: the findings of the health rules, recommendations, and the integrity check. Each
 * tab loads a whole report, and filters it in the browser. A row's subjects are the networks and addresses that it is about: `subjects.tsx`
 * links to them, and `matching.ts` applies the network filters to them.
 */

import type { PageProps } from '../page.ts';
import { type Tab, Tabs } from '../tabs.tsx';
import { FindingsTab } from './findings.tsx';
import { Integrity } from './integrity.tsx';
import { RecommendationsTab } from './recommendations.tsx';

const TABS: readonly Tab[] = [
  [undefined, 'Findings', FindingsTab, 'read'],
  ['recommendations', 'Recommendations', RecommendationsTab, 'read'],
  ['integrity', 'Integrity', Integrity, 'audit'],
];

/** The page of problems and recommendations. Its checks read every allocation, so they run on request instead of after each change. */
export function HealthPage(props: PageProps) {
  return <Tabs {...props} label="Health" tabs={TABS} />;
}
