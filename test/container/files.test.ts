import assert from 'node:assert/strict';
import { describe, it } from 'node:test';

// JavaScript without declarations: the image is laid out before TypeScript is installed.
const { ownerIn } = (await import(new URL('../../scripts/container/files.mjs', import.meta.url).href)) as {
  ownerIn: (found: string) => string | undefined;
};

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
  for (const [found, owner] of rows)
    it(`finds ${owner} in ${found.length} characters`, () => assert.equal(ownerIn(found), owner));
});
