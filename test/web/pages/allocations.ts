import type { Page } from 'playwright-core';
import { tablePage } from './table.ts';

/** The search of allocations, with the timelines below it. */
export function allocationsPage(page: Page) {
  const base = tablePage(page);
  return {
    ...base,
    /** Opens the page of the allocation of an address. */
    openAllocation: (ip: string) => base.rows.getByRole('link', { name: ip, exact: true }).click(),
    timeline: (text = '') => page.locator('.timeline', { hasText: text }),
    /** The VMs in the timeline of an address. */
    owners: page.locator('.timeline li a'),
    /** The lines of a dry run: what would happen to each allocation. */
    effects: base.form.dialog.locator('.effects li'),
  };
}
