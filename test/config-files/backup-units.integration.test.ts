import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { promisify } from 'node:util';
import { pageText } from '../support/page.ts';
import { missingTools } from '../support/programs/tools.ts';

const run = promisify(execFile);

describe('the backup service and its timer', { skip: missingTools({ 'systemd-analyze': 'systemd' }) }, () => {
  it('the backup service and its timer are valid, and sandboxed as strictly as the server', async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'ippool-units-'));
    t.after(() => rm(folder, { recursive: true }));
    const service = join(folder, 'ippool-backup.service');
    const timer = join(folder, 'ippool-backup.timer');
    // systemd checks that the program exists.
    await writeFile(service, pageText('config/ippool-backup.service').replace('/usr/local/bin/ippool', '/bin/true'));
    await writeFile(timer, pageText('config/ippool-backup.timer'));

    const { stdout, stderr } = await run('systemd-analyze', ['verify', '--man=no', service, timer]);
    assert.equal(stdout + stderr, ''); // for an unknown key, systemd only prints a warning
    await run('systemd-analyze', ['security', '--threshold=20', '--offline=true', '--no-pager', service]);
  });
});
