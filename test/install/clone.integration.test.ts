import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { SOURCE } from './checkout.ts';

const git = (...args: string[]) => execFileSync('git', args, { cwd: SOURCE, encoding: 'utf8' });

describe('a clone on another system', () => {
  it('core.autocrlf changes neither scripts nor fixtures', () => {
    for (const pattern of ['config/*.sh', 'src/bin.cjs', 'test/*.jsonl']) {
      const [path] = git('ls-files', pattern).split('\n');
      assert.equal(git('-c', 'core.autocrlf=true', 'cat-file', '--filters', `:${path}`), git('show', `:${path}`), path);
    }
  });

  it("no two paths differ only in case, which a Mac's disk ignores", () => {
    const paths = git('ls-files').toLowerCase().split('\n').sort();
    assert.deepEqual(
      paths.filter((path, at) => path === paths[at - 1]),
      [],
    );
  });
});
