import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { openNewSite } from './new-site.ts';

describe('the menu of rare actions', () => {
  it('a menu works with the keyboard, and ends with its destructive action', async (t) => {
    const { page, problems } = await openNewSite(t, '#/networks/default');
    const menu = page.locator('.network-title .menu');
    const focusAfter = async (key) => {
      await page.keyboard.press(key);
      return page.locator(':focus').textContent();
    };
    await menu.locator('summary').focus();
    assert.equal(await focusAfter('ArrowDown'), 'Reserve a range');
    assert.deepEqual(await menu.getByRole('button').allInnerTexts(), ['Reserve a range', 'Drain', 'Delete']);
    assert.equal(await menu.locator('.danger').innerText(), 'Delete');
    await assertAccessible(page);
    assert.equal(await focusAfter('Escape'), 'More');
    assert.equal(await menu.getAttribute('open'), null);

    assert.equal(await focusAfter('ArrowUp'), 'Delete');
    assert.equal(await focusAfter('Tab'), 'Edit');
    assert.equal(await menu.getAttribute('open'), null);

    for (const key of ['Shift+Tab', 'ArrowUp', 'Enter']) await page.keyboard.press(key);
    await page.getByRole('dialog', { name: /^Delete/ }).waitFor();
    assert.equal(await focusAfter('Escape'), 'More');
    assert.deepEqual(problems, []);
  });
});
