import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { changesSince, latestChanges } from '../../scripts/check/changed-paths.ts';
import { makeRepository } from './repository.ts';

describe('the changes that npm run check finds', () => {
  it('npm run check finds edited, staged, untracked, deleted, and renamed files, but no ignored ones', (t) => {
    const { root, write, git, commit } = makeRepository(t, { '.gitignore': 'ignored' });
    commit({ deleted: '1', edited: '2', old: '3', same: '4' });
    write({ edited: '', ignored: '', staged: '', 'untracked/"ä"\n b': '' });
    git('add', 'staged');
    git('mv', 'old', 'new');
    rmSync(join(root, 'deleted'));
    assert.deepEqual(latestChanges(root).paths, ['deleted', 'edited', 'new', 'old', 'staged', 'untracked/"ä"\n b']);
  });

  it('npm run check examines the files committed on a Git branch if there are no uncommitted changes, or if a base revision is given', (t) => {
    const { root, write, git, commit } = makeRepository(t, {});
    commit({ first: '' });
    commit({ theirs: '' });
    git('switch', '--create', 'topic', 'HEAD~');
    commit({ ours: '' });
    assert.deepEqual(latestChanges(root), { since: 'main', paths: ['ours'] });
    write({ next: '' });
    assert.deepEqual(latestChanges(root), { since: 'HEAD', paths: ['next'] });
    assert.deepEqual(changesSince(root, 'main').paths, ['next', 'ours']);
  });

  it('npm run check examines the commits of main that are not pushed yet', (t) => {
    const { root, git, commit } = makeRepository(t, {});
    commit({ first: '' });
    commit({ second: '' });
    assert.deepEqual(latestChanges(root).paths, []);
    git('update-ref', 'refs/remotes/origin/main', 'HEAD~');
    assert.deepEqual(latestChanges(root), { since: 'origin/main', paths: ['second'] });
  });
});
