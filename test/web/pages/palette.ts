import type { Page } from 'playwright-core';

/** The search that every page has. */
export function palette(page: Page) {
  return {
    search: async (text: string) => {
      await page.getByRole('button', { name: /^Search/ }).click();
      await page.getByRole('dialog').getByRole('combobox').fill(text);
    },
    /** The same by keyboard alone. */
    type: async (text: string) => {
      await page.keyboard.press('Control+k');
      await page.locator('dialog input:focus').waitFor();
      await page.keyboard.type(text);
    },
    option: (name: string) => page.getByRole('option', { name }),
    /** The option that Enter opens. */
    selected: (name: string) => page.getByRole('option', { name, selected: true }),
  };
}
