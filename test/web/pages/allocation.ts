import type { Page } from 'playwright-core';
import { consolePage } from './console.ts';

/** The page of one allocation. */
export function allocationPage(page: Page) {
  const base = consolePage(page);
  return {
    ...base,
    /** Takes it from one VM, and gives it to another. */
    give: async (from: string, to: string) => {
      await base.press('Give to a VM');
      await page.getByLabel(`Take it from ${from}`).check();
      await base.form.submit('Give', { VM: to });
    },
    /** Opens the form that changes a device's address, and enters an address or a network. */
    enterAddress: async (text: string) => {
      await base.press('Change address');
      await base.form.fill({ 'New address': text });
    },
    /** An entry of its timelines. */
    period: (text: string) => page.locator('.timeline li', { hasText: text }),
  };
}
