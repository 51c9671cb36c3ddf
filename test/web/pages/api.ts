import type { Page } from 'playwright-core';
import { consolePage } from './console.ts';

/** The OpenAPI document. */
export function apiPage(page: Page) {
  return {
    ...consolePage(page),
    search: (text: string) => page.getByLabel('Search the API').fill(text),
    /** Opens an operation by its summary, or a part of it. */
    expand: (text: string) => page.getByText(text).first().click(),
  };
}
