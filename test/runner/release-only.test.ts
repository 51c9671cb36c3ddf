import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { parseOptions } from './options.ts';
import { RELEASE_ONLY } from './release-only.ts';
import { filesOf } from './tiers.ts';

const FOLDERS = ['libvirt', 'proxmox', 'real-host', 'cli/setup', 'install', 'package'].map((name) => `test/${name}`);

describe('the tests that CI runs only for a release', () => {
  it('each entry of release-only.txt is an existing test of hosts, setup, or packages, and runs if its folder is named', () => {
    const { files } = parseOptions(['--tier', 'integration', '--tier', 'faults', '--size', 'quick', ...FOLDERS]);
    const unknown = RELEASE_ONLY.filter((file) => !files.includes(file));
    assert.deepEqual(unknown, [], `Rename or remove these in test/runner/release-only.txt: ${unknown.join(' ')}`);
  });

  it('CI always runs a test that installs the package on a host with real systemd', () => {
    const files = filesOf('integration', 'quick', ['test/real-host']).filter((file) => !RELEASE_ONLY.includes(file));
    assert.ok(files.some((file) => readFileSync(file, 'utf8').includes('sharedPackage()')));
  });
});
