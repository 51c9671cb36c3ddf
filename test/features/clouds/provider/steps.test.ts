import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ObservedVm } from '../../../../src/features/observed/resource.ts';
import { type ListingStep, pagesOf } from '../../../../src/features/clouds/provider/steps.ts';

/** Has a page for each token and one before them. Its last token is empty, as some APIs send it. */
const step = (name: string, tokens: readonly string[]): ListingStep<ObservedVm> => ({
  name,
  read(token) {
    const page = token === undefined ? 0 : tokens.indexOf(token) + 1;
    return Promise.resolve({ resources: [{ kind: 'vm', id: `${name}${page}` }], next: tokens[page] ?? '' });
  },
});
const STEPS = [step('a', ['x:y']), step('ab', []), step('c', ['z'])];

describe('a listing in steps', () => {
  it('a paginated listing of cloud resources that spans several API calls can resume after any page', async () => {
    const pages = await Array.fromAsync(pagesOf(STEPS, undefined));
    assert.deepEqual(
      pages.map(({ resources, checkpoint }) => [resources[0]?.id, checkpoint]),
      [
        ['a0', 'a:x:y'],
        ['a1', 'ab:'],
        ['ab0', 'c:'],
        ['c0', 'c:z'],
        ['c1', undefined],
      ],
    );
    for (const [index, { checkpoint }] of pages.slice(0, -1).entries()) {
      assert.deepEqual(await Array.fromAsync(pagesOf(STEPS, checkpoint)), pages.slice(index + 1));
    }
  });

  it('resuming a listing of cloud resources with an unrecognized page token fails with the error "gone"', async () => {
    await assert.rejects(Array.fromAsync(pagesOf(STEPS, 'b:')), { failure: 'gone' });
  });

  it('a paginated listing of cloud resources returns a single empty page if there is no API to query', async () => {
    assert.deepEqual(await Array.fromAsync(pagesOf([], undefined)), [{ resources: [] }]);
  });
});
