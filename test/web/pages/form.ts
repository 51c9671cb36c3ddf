import type { Locator, Page } from 'playwright-core';

/** Texts by the labels of their fields. */
export type Fields = Readonly<Record<string, string>>;

/** Opens the closed sections around an element. */
export async function unfold(element: Locator): Promise<void> {
  await element.waitFor({ state: 'attached' });
  const closed = element.locator('xpath=ancestor::details[not(@open)]/summary');
  while ((await closed.count()) > 0) await closed.first().click();
}

/** Presses a button, and first opens its menu if it is in one. */
export async function pressButton(within: Page | Locator, name: string, exact = true): Promise<void> {
  const inMenu = within.locator('details.menu button').getByText(name, { exact });
  const button = within.getByRole('button', { name, exact }).or(inMenu);
  await unfold(button);
  await button.click();
}

/** The form that is open, on any page. */
export function openForm(page: Page) {
  const dialog = page.getByRole('dialog');
  const button = (name: string) => dialog.getByRole('button', { name, exact: true });
  // A label ends with its hint, so only its beginning is known.
  const field = (label: string) => page.locator('dialog').getByLabel(new RegExp(`^${label}`));
  const fill = async (fields: Fields) => {
    for (const [label, text] of Object.entries(fields)) {
      await unfold(field(label));
      await field(label).fill(text);
    }
  };
  const enter = async (fields: Fields = {}) => {
    await fill(fields);
    await page.locator('dialog :focus').press('Enter');
  };
  const send = async (action: string, fields: Fields = {}) => {
    await fill(fields);
    await button(action).click();
  };
  return {
    dialog,
    button,
    field,
    fill,
    /** Fills it and presses Enter, after which it may stay open. */
    enter,
    /** Enters a text that the form must refuse, and returns the reason that is shown beside the field. */
    problemBeside: async (label: string, text: string) => {
      await enter({ [label]: text });
      return dialog.locator('.field:has(:invalid:focus) small').innerText();
    },
    /** Fills it and presses a button, after which it may stay open. */
    send,
    /** Sends it, and waits until it has closed. */
    submit: async (action: string, fields?: Fields) => {
      await send(action, fields);
      await dialog.waitFor({ state: 'detached' });
    },
    /** Waits for a warning, sends it in spite of that, and waits until it has closed. */
    confirm: async (warning: string | RegExp) => {
      await dialog.getByRole('alert').filter({ hasText: warning }).waitFor();
      await dialog.getByRole('button', { name: /anyway$/ }).press('Enter');
      await dialog.waitFor({ state: 'detached' });
    },
    /** Sends it, and returns the error that it shows. */
    refusal: async (action: string, fields?: Fields) => {
      await send(action, fields);
      return dialog.getByRole('alert').innerText();
    },
    /** Waits until it says this. */
    says: (text: string | RegExp) => dialog.getByText(text).first().waitFor(),
  };
}
