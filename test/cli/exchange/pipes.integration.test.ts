import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { runCli } from '../../support/cli.ts';
import { MAIN } from '../../support/server.ts';

const cwd = mkdtempSync(join(tmpdir(), 'ippool-pipes-'));
after(() => rmSync(cwd, { recursive: true }));

async function output(line: string, stdin = ''): Promise<string> {
  const { code, stdout, stderr } = await runCli(line.split(' '), { cwd, stdin });
  assert.deepEqual([code, stderr], [0, ''], line);
  return stdout;
}

describe('ippool import of an export', () => {
  let exported: string;
  before(async () => {
    await output('network add 10.40.0.0/24 --name lab --gateway last --db source');
    await output('allocate -n lab --vm vm-1 --db source');
    exported = await output('journal export source');
  });

  it('import reads an export from standard input', async () => {
    await output('import - --db piped', exported);
    assert.equal(await output('journal export piped'), exported);
  });

  it('import reads an export from a named pipe', async () => {
    writeFileSync(join(cwd, 'export.json'), exported);
    const line = `"${process.execPath}" "${MAIN}" import <(cat export.json) --db substituted`;
    execFileSync('bash', ['-c', line], { cwd });
    assert.equal(await output('journal export substituted'), exported);
  });
});

describe('ippool allocate --from -', () => {
  it('allocate --from - reads CSV or JSON from standard input', async () => {
    await output('network add 10.40.0.0/24 --name default --gateway last --db bulk');
    for (const stdin of ['vm_id\nvm-g\n', ' [{"vm_id":"vm-g"}]']) {
      assert.equal(await output('allocate --from - -q --db bulk', stdin), '10.40.0.1\n', stdin);
    }
  });
});
