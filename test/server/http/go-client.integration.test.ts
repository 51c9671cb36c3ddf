import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { startServer } from '../../support/server.ts';
import { missingTools } from '../../support/programs/tools.ts';

const run = promisify(execFile);
const SOURCE = fileURLToPath(new URL('./go-client/main.go', import.meta.url));

// About 5 s, most of it in the Go compiler.
describe('a client of go-ipam, written in Go', { skip: missingTools({ go: 'golang-go' }) }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-go-client-'));
  const program = join(folder, 'client');
  before(async () => {
    const env = { PATH: process.env.PATH, GO111MODULE: 'off', GOCACHE: join(folder, 'cache') };
    await run('go', ['build', '-o', program, SOURCE], { env });
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  it('a go-ipam client written in Go decodes every response into its structs', async (t) => {
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.kill('SIGKILL'));
    const { stdout } = await run(program, [server.url]);
    assert.deepEqual(stdout.trimEnd().split('\n'), [
      '192.168.1.0/24 [office] 2 192.168.1.1 true 192.168.1.2 192.168.1.6',
      '192.168.1.2 allocated false',
      '192.168.1.1 released true',
      '256 5',
      'ip_released: Released 192.168.1.1 of web-server-01',
      'ip_allocated: Allocated 192.168.1.2-192.168.1.6',
      'ip_allocated: Allocated 192.168.1.1 to web-server-01',
      'network_added: Created network 192.168.1.0/24',
    ]);
  });
});
