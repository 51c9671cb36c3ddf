import type { Page } from 'playwright-core';
import { consolePage } from './console.ts';
import { type Fields, pressButton } from './form.ts';

/** What all pages with a table have. */
export function tablePage(page: Page) {
  const base = consolePage(page);
  const row = (text: string | RegExp) => page.locator('tbody tr', { hasText: text });
  const pressIn = (text: string, name: string) => pressButton(row(text), name, false);
  return {
    ...base,
    rows: page.locator('tbody tr'),
    row,
    /** Presses a button in a row. */
    pressIn,
    /** Opens a form with a button in a row, and submits it. */
    actOn: async (text: string, button: string, action = button, fields?: Fields) => {
      await pressIn(text, button);
      await base.form.submit(action, fields);
    },
    select: (name: string) => page.getByLabel(`Select ${name}`, { exact: true }).click(),
    /** A button for the selected rows. */
    selection: (name: string) => page.getByRole('group', { name: 'Selected rows' }).getByRole('button', { name }),
    /** Opens the filters, or closes them. */
    toggleFilters: () => page.locator('summary', { hasText: 'Filters' }).click(),
    /** The button that removes a filter, such as `Account: aws:1`. */
    activeFilter: (name: string) => page.locator('.active').getByRole('button', { name }),
    csv: () => base.download('Export as CSV'),
  };
}
