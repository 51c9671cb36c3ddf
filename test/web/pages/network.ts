import type { Page } from 'playwright-core';
import { tablePage } from './table.ts';

/** The page of one network. */
export function networkPage(page: Page) {
  const map = page.locator('.map');
  /** The middle of a cell, in a map of rows. */
  const placeOf = async (index: number) => {
    const side = Number(await map.getAttribute('data-side'));
    return { x: ((index % 32) + 0.5) * side, y: (Math.floor(index / 32) + 0.5) * side };
  };
  return {
    ...tablePage(page),
    tab: (name: string) => page.getByRole('navigation', { name: 'Network' }).getByRole('link', { name }).click(),
    /** The addresses in the list. */
    addresses: page.locator('.addresses .range'),
    /** Types a value into a cell by keyboard, such as the `MAC of 10.1.0.7`. */
    type: async (cell: string, text: string) => {
      await page.getByRole('button', { name: `Edit the ${cell}:` }).press('Enter');
      await page.getByLabel(`New ${cell}`).and(page.locator(':focus')).waitFor();
      await page.keyboard.type(text);
    },
    axes: page.locator('.map-axis span'),
    map,
    /** What it says about its subnet. */
    realization: page.locator('.realization'),
    chart: page.locator('.chart canvas'),
    point: async (index: number) => map.hover({ position: await placeOf(index) }),
    /** Selects cells as with a mouse that is held. */
    drag: async (from: number, to: number) => {
      await map.hover({ position: await placeOf(from) });
      await page.mouse.down();
      await map.hover({ position: await placeOf(to) });
      await page.mouse.up();
    },
    /** Where the border around the selection is, in cells. */
    outline: async () => {
      const side = Number(await map.getAttribute('data-side'));
      const whole = await map.boundingBox();
      const box = await map.locator('path').boundingBox();
      if (!whole || !box) return undefined;
      const pixels = [box.x - whole.x, box.y - whole.y, box.width, box.height];
      const [x, y, width, height] = pixels.map((length) => Math.round(Math.abs(length) / side));
      return { x, y, width, height };
    },
    /** Waits until the page says this about what is selected, or under the mouse. */
    says: (text: string | RegExp) => page.locator('#selected', { hasText: text }).waitFor(),
    /** Presses a button for the selected addresses. */
    choose: (action: string) => page.locator('.map-actions').getByRole('button', { name: action }).click(),
    /** Chooses the colors of the map, and waits until its legend has this entry. */
    colorBy: async (option: string, entry: string | RegExp) => {
      await page.getByLabel('Color by').selectOption(option);
      await page.locator('.legend', { hasText: entry }).waitFor();
    },
    reservation: (text: string) => page.locator('.reservations li, .addresses tr.reserved', { hasText: text }),
  };
}
