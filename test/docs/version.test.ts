import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { packageVersion } from '../../src/base/process/version.ts';
import { pageText } from '../support/page.ts';

describe('the version in package.json', () => {
  it('the changelog begins with the current version, and with the changes that can stop a VM', () => {
    const page = pageText('CHANGELOG.md');
    assert.equal(/^## (\S+)/m.exec(page)?.[1], packageVersion());
    assert.equal(/^### (.+)/m.exec(page)?.[1], 'Changes that can stop a VM or free an address');
  });

  it("the Kubernetes guide pushes the image with the current version's tag, which the chart pulls", () => {
    const tags = pageText('docs/operate/kubernetes.md').match(/(?<=registry\.example\.com\/ippool:)\d\S*/g);
    assert.deepEqual(new Set(tags), new Set([packageVersion()]));
  });
});
