import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { breaksOf } from './breaks.ts';
import { extract, type Extracted, PARTS } from './surface/extract.ts';

describe('programs written against the previous release keep working', () => {
  let current: Extracted;
  before(async () => {
    current = await extract(fileURLToPath(new URL('../..', import.meta.url)));
  });

  it('every CLI command whose output is compared between releases runs successfully in the current release', () =>
    assert.deepEqual(current.warnings.match(/^ippool .*/gm), null));

  for (const part of PARTS) {
    it(`the current code still behaves as recorded in ${part}.yaml`, () => {
      assert.deepEqual(breaksOf(part, current.surface[part]), []);
    });
  }
});
