import type { Page } from 'playwright-core';
import { consolePage } from './console.ts';

/** The first page. */
export function overviewPage(page: Page) {
  return {
    ...consolePage(page),
    panels: page.locator('.panels'),
    /** The networks in the order in which they fill up. */
    filling: page.locator('.filling li'),
    fullest: page.locator('.fullest tbody tr'),
    latest: page.locator('.latest li'),
    /** The days on which networks were created. */
    created: page.locator('.created i:not(.none)'),
    members: page.locator('.nodes li'),
    /** Selects a facet, such as an account. */
    choose: (group: string, name: string) =>
      page.getByRole('group', { name: group }).getByRole('button', { name }).click(),
  };
}
