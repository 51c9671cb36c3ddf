import type { Page } from 'playwright-core';
import { tablePage } from './table.ts';

/** The audit log. */
export function auditPage(page: Page) {
  return {
    ...tablePage(page),
    /** What shows an entry as before and after. */
    changes: page.locator('.change summary'),
    before: page.locator('del'),
    after: page.locator('ins'),
  };
}
