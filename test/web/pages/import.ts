import type { Page } from 'playwright-core';
import { consolePage } from './console.ts';

/** The page that imports a file. */
export function importPage(page: Page) {
  return {
    ...consolePage(page),
    choose: (name: string, content: string | Buffer) =>
      page
        .locator('input[type=file]')
        .setInputFiles({ name, mimeType: 'application/octet-stream', buffer: Buffer.from(content) }),
    /** The choice of a field for a column. */
    meaningOf: (heading: string) => page.getByLabel(`Meaning of ${heading}`, { exact: true }),
    importButton: page.getByRole('button', { name: 'Import', exact: true }),
  };
}
