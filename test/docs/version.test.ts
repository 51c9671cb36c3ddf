import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { packageVersion } from '../../src/process/version.ts';
import { pageText } from '../support/page.ts';

describe('the version in package.json', () => {
  it('is the only one with notes in docs/operate/upgrade.md, which begin with the exit codes', () => {
    const page = pageText('docs/operate/upgrade.md');
    assert.deepEqual(page.match(/(?<=^## Version ).+/gm), [packageVersion()]);
    assert.equal(/^## Version [^]*?^### (.+)/m.exec(page)?.[1], 'Changed exit codes');
  });

  it('is the tag of the image that docs/operate/kubernetes.md pushes, which the chart then pulls', () => {
    const tags = pageText('docs/operate/kubernetes.md').match(/(?<=registry\.example\.com\/ippool:)\d\S*/g);
    assert.deepEqual(new Set(tags), new Set([packageVersion()]));
  });
});
