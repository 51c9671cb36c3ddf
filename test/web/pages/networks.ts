import type { Page } from 'playwright-core';
import { tablePage } from './table.ts';

/** The networks, as a tree or as a table. */
export function networksPage(page: Page) {
  const base = tablePage(page);
  const { dialog } = base.form;
  return {
    ...base,
    /** The addresses in each row of the tree, followed by `free` for a gap. */
    outline: () =>
      page
        .locator('.tree tbody .address')
        .evaluateAll((cells) => cells.map((cell) => `${cell.textContent}${cell.closest('.gap') ? ' free' : ''}`)),
    /** A block in the form for carving, such as `10.0.2.0/24 free`. */
    block: (name: string) => dialog.getByRole('button', { name }),
    hideUsedBlocks: async () => {
      await dialog.getByLabel('Hide used blocks').check();
      await dialog.locator('.blocks .used').waitFor({ state: 'detached' });
    },
    askForSubnet: async (provider: string) => {
      await dialog.getByLabel('Also create its subnet').check();
      await dialog.getByLabel(/^Provider/).selectOption(provider);
    },
    showTable: async () => {
      await base.press('Show as a table');
      await page.getByText('Columns').waitFor();
    },
    toggleColumn: async (name: string) => {
      await page.getByText('Columns').click();
      await page.getByRole('checkbox', { name }).click();
      await page.getByText('Columns').click();
    },
    /** Presses the title of a column, and waits for this order. */
    sortBy: async (title: string, order: 'ascending' | 'descending') => {
      await page.locator('thead').getByRole('button', { name: title }).click();
      await page.locator(`th[aria-sort=${order}]`, { hasText: title }).waitFor();
    },
  };
}
