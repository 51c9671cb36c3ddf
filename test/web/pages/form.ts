import type { Page } from 'playwright-core';

/** Texts by the labels of their fields. */
export type Fields = Readonly<Record<string, string>>;

/** The form that is open, on any page. */
export function openForm(page: Page) {
  const dialog = page.getByRole('dialog');
  const button = (name: string) => dialog.getByRole('button', { name, exact: true });
  const fill = async (fields: Fields) => {
    // A label ends with its hint, so only its beginning is known.
    for (const [label, text] of Object.entries(fields)) await dialog.getByLabel(new RegExp(`^${label}`)).fill(text);
  };
  const send = async (action: string, fields: Fields = {}) => {
    await fill(fields);
    await button(action).click();
  };
  return {
    dialog,
    button,
    fill,
    /** Fills it and presses a button, after which it may stay open. */
    send,
    /** Sends it, and waits until it has closed. */
    submit: async (action: string, fields?: Fields) => {
      await send(action, fields);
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
