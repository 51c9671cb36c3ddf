import type { Page } from 'playwright-core';
import { tablePage } from './table.ts';

/** The list of proposals, and the page of one. */
export function proposalsPage(page: Page) {
  const base = tablePage(page);
  return {
    ...base,
    /** Waits until the proposal has this status. */
    becomes: (status: string) => page.locator('h1 .status', { hasText: new RegExp(`^${status}$`) }).waitFor(),
    /** What the reader is offered to do with it. */
    actions: page.locator('main > .tools button:enabled'),
    approvers: page.locator('.approvals .given'),
    sent: page.locator('.sent li'),
    comments: page.locator('.comments li'),
  };
}
