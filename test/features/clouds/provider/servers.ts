import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { runCli } from '../../../support/cli.ts';
import { startServer } from '../../../support/server.ts';

/** A folder, and servers, that end with a test. @param env of the servers */
export function tools(t: TestContext, env: Readonly<Record<string, string>> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-discovery-'));
  const kills: (() => Promise<unknown>)[] = [];
  t.after(async () => {
    await Promise.all(kills.map((kill) => kill()));
    rmSync(folder, { recursive: true });
  });
  const start = async (...args: string[]) => {
    const server = await startServer({ args, env });
    const kill = () => server.kill('SIGKILL');
    kills.push(kill);
    return { ...server, kill, client: new Client({ server: server.url }) };
  };
  return { folder, start };
}

export async function succeed(...words: string[]): Promise<void> {
  const { code, stdout, stderr } = await runCli(words);
  assert.equal(code, 0, stdout + stderr);
}
