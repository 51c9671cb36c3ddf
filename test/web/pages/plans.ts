import type { Page } from 'playwright-core';
import { tablePage } from './table.ts';

/** The list of plans, the form for a new one, and a saved one. */
export function plansPage(page: Page) {
  return {
    ...tablePage(page),
    /** Fills in a requirement; the first one is 1. */
    need: async (nth: number, purpose: string, hosts: number) => {
      const fields = page.getByRole('group', { name: `Requirement ${nth}` });
      await fields.getByLabel('Purpose').fill(purpose);
      await fields.getByLabel('Hosts').fill(String(hosts));
    },
  };
}
