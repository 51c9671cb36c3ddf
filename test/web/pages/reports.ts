import type { Page } from 'playwright-core';
import { tablePage } from './table.ts';

/** Charts of usage, the utilization report, and the background jobs. */
export function reportsPage(page: Page) {
  return {
    ...tablePage(page),
    groupBy: (option: string) => page.getByLabel('Group by').selectOption(option),
    /** The networks in the order in which they fill up. */
    filling: page.locator('.filling li'),
    members: page.locator('.nodes li'),
    /** A part of the donut. */
    slice: (name: string) => page.locator('.donut').getByRole('button', { name }),
    /** An entry in the legend of a chart. */
    legend: (chart: string, name: string) => page.getByLabel(`Legend: ${chart}`).locator('li', { hasText: name }),
  };
}
