import { text as readText } from 'node:stream/consumers';
import type { Page } from 'playwright-core';

/** Fills and sends the form that is open. */
export async function submit(page: Page, action: string, fields: Readonly<Record<string, string>> = {}): Promise<void> {
  const dialog = page.getByRole('dialog');
  for (const [label, text] of Object.entries(fields)) await dialog.getByLabel(label).fill(text);
  await dialog.getByRole('button', { name: action, exact: true }).click();
  await dialog.waitFor({ state: 'detached' });
}

/** Presses a button, and returns the text of the file that it saves. */
export async function download(page: Page, button: string): Promise<string> {
  const [file] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: button }).click()]);
  return readText(await file.createReadStream());
}

/** A page with a table: networks, allocations, audit, health, or a report. */
export function tablePage(page: Page) {
  const row = (text: string) => page.locator('tbody tr', { hasText: text });
  return {
    row,
    /** Presses a button in a row. */
    press: (text: string, button: string) => row(text).getByRole('button', { name: button }).click(),
    csv: async () => {
      await page.getByText('Export', { exact: true }).click();
      return download(page, 'CSV');
    },
  };
}

/** The form for a plan, and the page of a saved one. */
export function planPage(page: Page) {
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  return {
    press,
    need: async (nth: number, purpose: string, hosts: number) => {
      const fields = page.getByRole('group', { name: `Requirement ${nth}` });
      await fields.getByLabel('Purpose').fill(purpose);
      await fields.getByLabel('Hosts').fill(String(hosts));
    },
    confirm: async (action: string) => {
      await press(action);
      await submit(page, action);
    },
  };
}

/** The page of drift, whose cards are found by their headings. */
export function driftPage(page: Page) {
  const card = (subject: string) => page.locator('.drift', { has: page.getByRole('heading', { name: subject }) });
  return {
    card,
    press: (subject: string, button: string) => card(subject).getByRole('button', { name: button }).click(),
    select: (subject: string) =>
      page
        .locator('tr', { has: card(subject) })
        .getByRole('checkbox')
        .click(),
    /** The card with the count of a severity, such as `warning 2`. */
    severity: (name: string) => page.getByRole('group', { name: 'Drift by severity' }).getByRole('button', { name }),
    /** Waits until the open form says this. */
    says: (text: string | RegExp) => page.getByRole('dialog').getByText(text).first().waitFor(),
  };
}

/** The page of a network, as its reader sees it. */
export function networkPage(page: Page) {
  const map = page.locator('.map');
  /** The middle of a cell, in a map of rows. */
  const placeOf = async (index: number) => {
    const side = Number(await map.getAttribute('data-side'));
    return { x: ((index % 32) + 0.5) * side, y: (Math.floor(index / 32) + 0.5) * side };
  };
  return {
    map,
    point: async (index: number) => map.hover({ position: await placeOf(index) }),
    /** Selects cells as with a mouse that is held. */
    drag: async (from: number, to: number) => {
      await map.hover({ position: await placeOf(from) });
      await page.mouse.down();
      await map.hover({ position: await placeOf(to) });
      await page.mouse.up();
    },
    /** Waits until the page says this about what is selected, or under the mouse. */
    says: (text: string | RegExp) => page.locator('#selected', { hasText: text }).waitFor(),
    choose: (action: string) => page.locator('.map-actions').getByRole('button', { name: action }).click(),
    confirm: async (action: string, fields: Readonly<Record<string, string>>) => {
      for (const [label, value] of Object.entries(fields)) await page.getByLabel(label, { exact: true }).fill(value);
      await page.getByRole('dialog').getByRole('button', { name: action }).click();
      await page.getByRole('dialog').waitFor({ state: 'detached' });
    },
  };
}
