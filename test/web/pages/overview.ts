import type { Page } from 'playwright-core';
import { consolePage } from './console.ts';

/** The first page. */
export function overviewPage(page: Page) {
  return {
    ...consolePage(page),
    /** The row of a problem. */
    problem: (text: string | RegExp) => page.locator('.attention li', { hasText: text }),
    /** The network that fills up first. */
    filling: page.locator('.first-to-fill'),
    fullest: page.locator('.fullest tbody tr'),
    latest: page.locator('.latest li'),
    /** Selects a facet, such as an account. */
    choose: (group: string, name: string) =>
      page.getByRole('group', { name: group }).getByRole('button', { name }).click(),
  };
}
