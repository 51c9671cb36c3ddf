import type { Page } from 'playwright-core';
import { consolePage } from './console.ts';

/** The page of one VM. */
export function vmPage(page: Page) {
  return {
    ...consolePage(page),
    nic: (name: string) => page.locator('.nic', { hasText: name }),
    dnsNames: page.locator('.dns-names li'),
    history: page.locator('.timeline li'),
    config: page.locator('.guest-config pre'),
    chooseFormat: (title: string) => page.getByLabel('Format').selectOption(title),
  };
}
