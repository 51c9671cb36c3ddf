import type { Page } from 'playwright-core';
import { consolePage } from './console.ts';

/** The page that asks who is there. */
export function loginPage(page: Page) {
  const base = consolePage(page);
  const token = page.getByLabel('Token');
  return {
    ...base,
    token,
    signIn: async (secret: string) => {
      await token.fill(secret);
      await base.press('Sign in with the token');
    },
    /** Signs in at the provider of `test/support/oidc.ts`, which accepts any password. */
    signInAs: async (person: string) => {
      await base.link('Sign in').click();
      await page.locator('input[name=login]').fill(person);
      await page.locator('input[name=password]').fill('any');
      await base.press('Sign-in');
      await base.press('Continue');
      await base.shows(`oidc:${person}`);
    },
  };
}
