import { text as readText } from 'node:stream/consumers';
import type { Page } from 'playwright-core';
import { type Fields, openForm, pressButton } from './form.ts';

/** What all pages have. The object of each page begins with it. */
export function consolePage(page: Page) {
  const form = openForm(page);
  const press = (name: string) => pressButton(page, name);
  return {
    form,
    press,
    /** Opens a form with a button, and submits it. */
    act: async (button: string, action = button, fields?: Fields) => {
      await press(button);
      await form.submit(action, fields);
    },
    link: (name: string) => page.getByRole('link', { name }),
    heading: (name: string) => page.getByRole('heading', { name }),
    /** Waits until the page says this. */
    shows: (text: string | RegExp) => page.getByText(text).first().waitFor(),
    /** Goes to another page, such as `#/networks`, in the same session. Unlike `page.goto`, it waits until the previous page is gone. */
    visit: (hash: string) =>
      page.evaluate(`new Promise((resolve) => {
        const former = location.href;
        location.hash = ${JSON.stringify(hash)};
        if (location.href === former) resolve();
        else addEventListener('hashchange', () => resolve(), { once: true });
      })`),
    /** Presses a button, and returns the text of the file that it saves. */
    download: async (button: string) => {
      const [file] = await Promise.all([page.waitForEvent('download'), press(button)]);
      return readText(await file.createReadStream());
    },
    /** The console has no pictures, so any comes from markup that was not shown as text. */
    countImages: () => page.locator('img').count(),
  };
}
