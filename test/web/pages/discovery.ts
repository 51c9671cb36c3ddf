import type { Page } from 'playwright-core';
import { tablePage } from './table.ts';

/** Providers, accounts, resources, and syncs. */
export function discoveryPage(page: Page) {
  const base = tablePage(page);
  return {
    ...base,
    /** Opens the form for a provider of this type. */
    newProvider: async (type: string) => {
      await base.press('Add a provider');
      await base.form.dialog.getByLabel('Type').selectOption(type);
    },
    progress: page.getByRole('progressbar'),
  };
}
