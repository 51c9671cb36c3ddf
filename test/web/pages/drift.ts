import type { Page } from 'playwright-core';
import { tablePage } from './table.ts';

/** The page of drift, whose cards are found by their headings. */
export function driftPage(page: Page) {
  const base = tablePage(page);
  const card = (subject: string) => page.locator('.drift', { has: base.heading(subject) });
  return {
    ...base,
    card,
    pressIn: (subject: string, button: string) => card(subject).getByRole('button', { name: button }).click(),
    select: (subject: string) =>
      page
        .locator('tr', { has: card(subject) })
        .getByRole('checkbox')
        .click(),
    /** The card with the count of a severity, such as `warning 2`. */
    severity: (name: string) => page.getByRole('group', { name: 'Drift by severity' }).getByRole('button', { name }),
  };
}
