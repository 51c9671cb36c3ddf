import type { Page } from 'playwright-core';
import { tablePage } from './table.ts';

/** Tokens, roles, tenants, and webhooks. */
export function accessPage(page: Page) {
  const base = tablePage(page);
  return {
    ...base,
    /** The token that the open form shows. */
    secret: () => base.form.dialog.locator('.secret code').innerText(),
    /** The secret in the dialog that follows a change. That dialog opens a frame after it is rendered, and only then has the focus. */
    newSecret: () => page.locator('dialog[open]:has(button:text-is("Done")) .secret code').innerText(),
    /** For each role, whether it may do something. */
    rights: (name: string) => page.getByRole('row', { name }).getByRole('cell').allTextContents(),
  };
}
