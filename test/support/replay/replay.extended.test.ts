import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { open } from '../../../src/library/open.ts';
import { seal } from '../../../src/core/store/journal/codec/format.ts';
import { type Server, startServer } from '../server.ts';
import { assertAllReplay } from './replay.ts';

const DIFFERS = /differs from the live state.\nlive: .*"vm-2".*\nreplayed: .*"vm-9"/;
const REFUSED = /does not replay/;

describe('the replay at the end of a server process', () => {
  async function serve(data: string): Promise<Server> {
    const token = 'a'.repeat(40);
    writeFileSync(join(data, 'admin.token'), token, { mode: 0o600 });
    const server = await startServer({ args: ['--data', data, '--admin-token-file', join(data, 'admin.token')] });
    for (const vm_id of ['vm-1', 'vm-2']) {
      const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` };
      await fetch(`${server.url}/api/v1/ip/allocate`, { method: 'POST', headers, body: JSON.stringify({ vm_id }) });
    }
    return server;
  }

  it('the test helper that verifies journals detects an altered record when a server is killed, even if its data folder was deleted', async (t) => {
    const data = folder(t);
    const server = await serve(data);
    rewriteLastRecord(data, 'vm-2', 'vm-9');
    rmSync(data, { recursive: true });
    await assert.rejects(server.kill('SIGKILL'), DIFFERS);
  });

  it("the test helper that replays a server's journal detects a lost record after the server stops", async (t) => {
    const data = folder(t);
    const server = await serve(data);
    const journal = join(data, 'journal-0.jsonl');
    truncateSync(journal, readFileSync(journal).lastIndexOf('{"seq"'));
    await assert.rejects(server.stop(), /lacks records that the server has applied/);
  });

  it("the test helper that replays a server's journal detects contradictory records after a crash", async (t) => {
    const data = folder(t);
    const server = await serve(data);
    rewriteLastRecord(data, 'ip_allocated', 'ip_released');
    server.child.kill('SIGKILL');
    await assert.rejects(server.exited, REFUSED);
    await assert.rejects(assertAllReplay(data), REFUSED);
  });
});

// The runner installs this check, so the test needs `npm test -- FILE` rather than `node --test FILE`.
describe('the replay at the end of a server in the process of the test', () => {
  it('the test helper that verifies journals detects an altered record when ippool is used as a library inside the test', async (t) => {
    const data = folder(t);
    const pool = await open({ data });
    await pool.ip.allocate({ vm_id: 'vm-2' });
    rewriteLastRecord(data, 'vm-2', 'vm-9');
    await assert.rejects(pool.close(), DIFFERS);
  });
});

function folder(t: TestContext): string {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-replayed-'));
  t.after(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

/** Replaces text in the last record of a journal, and gives the record a valid checksum. */
function rewriteLastRecord(dir: string, from: string, to: string): void {
  const path = join(dir, 'journal-0.jsonl');
  const lines = readFileSync(path, 'utf8').match(/^\{.*\n/gm)!;
  const last = lines.pop()!;
  const { crc } = JSON.parse(lines.at(-1)!) as { crc: string };
  const { line } = seal(last.slice(0, last.lastIndexOf(',"crc"')).replace(from, to), Number.parseInt(crc, 16));
  writeFileSync(path, [...lines, line].join(''));
}
