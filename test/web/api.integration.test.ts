import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { apiPage } from './pages/api.ts';
import { consoleSite } from './site.ts';

describe('the page of the API', () => {
  it("the console's API reference page finds an operation by search, and shows its fields and an example command", async () => {
    const { open } = await consoleSite();
    const { page, problems } = await open('#/api');
    const { shows, search, expand } = apiPage(page);
    const first = page.locator('section.topic').first();
    await first.getByText('/api/v1/reconcile/offer').first().waitFor();
    assert.match(await first.innerText(), /\/api\/v1\/ip\/allocate/);

    await search('post split');
    await expand('Split a network into smaller ones');
    await shows('the prefix length of each part');
    await shows(`-d '{"prefix_length":25,"gateway":"first"}'`);
    await assertAccessible(page);
    assert.deepEqual(problems, []);
  });
});
