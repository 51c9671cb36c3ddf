import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { runCli } from '../../../support/cli.ts';
import { startServer } from '../../../support/server.ts';

/** Names that the Rust ippool accepted: VM ids and host names that neither DNS nor a spreadsheet takes as they are. */
const VMS: readonly (readonly [vm_id: string, hostname: string])[] = [
  ['{b3a9f1de-3c1c-4f77-9c1d-0a1b2c3d4e5f}', 'Windows 11 (test)'],
  ['+4917', '=HYPERLINK("http://example.net")'],
  ['~tilde_', "Ann's \\ VM, 2"],
  ['__proto__', '東京 🚀'],
];

describe('VM ids and host names of the Rust ippool', () => {
  it('VM IDs and host names with quotes, formulas, or emoji survive a restart and a CSV export and import', async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'ippool-names-'));
    t.after(() => rmSync(dir, { recursive: true }));
    const namesAt = async (url: string) => {
      const names = [];
      for await (const { vm_id, hostname } of new Client({ server: url }).allocations.list()) {
        names.push([vm_id, hostname]);
      }
      return names;
    };

    const first = await startServer({ args: ['--data', join(dir, 'data')] });
    t.after(() => first.kill('SIGKILL'));
    for (const [vm_id, hostname] of VMS) {
      const response = await fetch(`${first.url}/api/v1/ip/allocate`, {
        method: 'POST',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify({ vm_id, hostname }),
      });
      assert.equal(response.status, 201, await response.text());
    }
    await first.kill('SIGKILL');

    const second = await startServer({ args: ['--data', join(dir, 'data')] });
    t.after(() => second.kill('SIGKILL'));
    assert.deepEqual(await namesAt(second.url), VMS);
    const exported = await runCli(['export', '--out', 'all.csv', '--server', second.url], { cwd: dir });
    assert.equal(exported.code, 0, exported.stderr);

    const other = await startServer({ args: ['--memory'] });
    t.after(() => other.kill('SIGKILL'));
    const imported = await runCli(['import', 'all.csv', '--server', other.url], { cwd: dir });
    assert.equal(imported.code, 0, imported.stderr);
    assert.deepEqual(await namesAt(other.url), VMS);
  });
});
