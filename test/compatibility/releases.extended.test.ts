import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { breaksOf } from './breaks.ts';
import { releases } from './fixtures.ts';
import { extract, type Extracted, partsOf } from './surface/extract.ts';

describe('programs written against an earlier release keep working', () => {
  let current: Extracted;
  before(async () => {
    current = await extract(fileURLToPath(new URL('../..', import.meta.url)));
  });

  it('at least one release is recorded for the compatibility tests', () => assert.notDeepEqual(releases(), []));

  it('every CLI command whose output is compared between releases runs successfully in the current release', () =>
    assert.deepEqual(current.warnings.match(/^ippool .*/gm), null));

  for (const release of releases()) {
    for (const part of partsOf(release)) {
      it(`the current release still behaves as recorded in ${release}/${part}.yaml`, () => {
        assert.deepEqual(breaksOf(release, part, current.surface[part]), []);
      });
    }
  }
});
