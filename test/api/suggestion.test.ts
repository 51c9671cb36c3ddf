import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OPERATIONS_BY_ID } from '../../src/api/endpoints.ts';
import type { Operation } from '../../src/api/operations/operation.ts';
import { KnownNames } from '../../src/api/unknown-names/suggestion.ts';

/** The names of the body and the names of the query, of each operation. */
const LISTS = Object.values<Operation>(OPERATIONS_BY_ID).flatMap(({ body, parameters = [] }) => [
  Object.keys((body as { properties?: object } | undefined)?.properties ?? {}),
  parameters.filter((parameter) => parameter.in === 'query').map(({ name }) => name),
]);

function spellingsOf(name: string): string[] {
  const words = name.replace(/(?<=[a-z])name$/, '_name').split('_');
  const spellings = ['', '-', '_', '.'].map((separator) => words.join(separator));
  return [...spellings, name.toUpperCase()].filter((spelling) => spelling !== name);
}

describe('the suggestion for a name in another case or with other separators', () => {
  it('for a request field written in the wrong case or with the wrong separators, the API suggests the correct field name', () => {
    const wrong = LISTS.flatMap((names) => {
      const known = new KnownNames(names);
      return names.flatMap((name) =>
        spellingsOf(name).filter((each) => known.suggestionFor(each, () => false) !== name),
      );
    });
    assert.deepEqual([...new Set(wrong)], []);
  });
});
