import type { Page } from 'playwright-core';
import { tablePage } from './table.ts';

/** Findings and recommendations. */
export function checksPage(page: Page) {
  const base = tablePage(page);
  return {
    ...base,
    /** The findings of a rule, by its title. */
    group: (title: string) => page.locator('.rule', { hasText: title }),
    checkAgain: () => base.press('Check again'),
    dismiss: (recommendation: string, reason: string) =>
      base.actOn(recommendation, 'Dismiss', 'Dismiss', { Reason: reason }),
  };
}
