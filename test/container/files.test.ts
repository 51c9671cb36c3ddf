import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ownerIn } from '../../scripts/container/files.mjs';

describe('ownerIn', () => {
  const rows: readonly [found: string, owner: string | undefined][] = [
    ['libc6:amd64: /lib/x86_64-linux-gnu/libc.so.6\n', 'libc6:amd64'],
    ['base-files, libc6:amd64: /lib64\n', 'base-files'],
    [
      // Debian 13
      'diversion by libc6 from: /lib64/ld-linux-x86-64.so.2\n' +
        'diversion by libc6 to: /lib64/ld-linux-x86-64.so.2.usr-is-merged\n' +
        'libc6:amd64: /lib64/ld-linux-x86-64.so.2\n',
      'libc6:amd64',
    ],
    ['diversion by libc6 from: /lib64/ld-linux-x86-64.so.2\n', undefined],
  ];
  for (const [found, owner] of rows) {
    it(`the image build parses a ${found.length}-character output of dpkg --search, and returns ${owner} as the package that owns the file`, () =>
      assert.equal(ownerIn(found), owner));
  }
});
