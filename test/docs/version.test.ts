import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { packageVersion } from '../../src/base/process/version.ts';
import { pageText } from '../support/page.ts';

describe('the version in package.json', () => {
  it('upgrade.md has notes only for the current version, and their first section is "Changed exit codes"', () => {
    const page = pageText('docs/operate/upgrade.md');
    assert.deepEqual(page.match(/(?<=^## Version ).+/gm), [packageVersion()]);
    assert.equal(/^## Version [^]*?^### (.+)/m.exec(page)?.[1], 'Changed exit codes');
  });

  it("the Kubernetes guide pushes the image with the current version's tag, which the chart pulls", () => {
    const tags = pageText('docs/operate/kubernetes.md').match(/(?<=registry\.example\.com\/ippool:)\d\S*/g);
    assert.deepEqual(new Set(tags), new Set([packageVersion()]));
  });
});
