// Runs the `sh` blocks of each page, in order, against a new server. guide-script.ts describes the notation.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { LIMIT_MS } from '../support/limit.ts';
import { missingTools } from '../support/programs/tools.ts';
import { MAIN, startServer } from '../support/server.ts';
import { type Command, scriptOf } from './guide-script.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const PAGES = [
  'README.md',
  ...['docs/start', 'docs/guides', 'docs/concepts', 'docs/migrate'].flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.md'))
      .map((name) => join(folder, name)),
  ),
];
/** The flags with which a page tells the reader to start the server. */
const SERVER_FLAGS: Readonly<Record<string, readonly string[]>> = { 'docs/guides/ovn.md': ['--ovn'] };
/** Files that a page has the reader fetch from another product. */
const INPUTS: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {
  'docs/migrate/go-ipam.md': {
    'networks.json': [{ id: 'net-123', cidr: '10.0.0.0/16', description: 'Production', tags: null }],
    'allocations.json': [
      { id: 'a1', network_id: 'net-123', ip: '10.0.0.1', hostname: 'web', tags: null, status: 'allocated' },
      { id: 'a2', network_id: 'net-123', ip: '10.0.0.2', end_ip: '10.0.0.6', hostname: '', tags: ['lb'] },
    ],
  },
};

describe('the commands of the manual', { skip: missingTools({ bash: 'bash', curl: 'curl', jq: 'jq' }) }, () => {
  for (const page of PAGES) {
    const script = scriptOf(page);
    if (script.length === 0) continue;

    it(`work as written in ${page}`, async (t) => {
      const terminal = await openTerminal(t, SERVER_FLAGS[page] ?? []);
      for (const [name, value] of Object.entries(INPUTS[page] ?? {})) terminal.write(name, JSON.stringify(value));
      for (const step of script) {
        if ('name' in step) terminal.write(step.name, step.content);
        else await check(step, terminal.run);
      }
    });
  }
});

async function check(command: Command, run: (text: string) => { status: number | null; output: string }) {
  const deadline = Date.now() + (command.eventually ? LIMIT_MS : 0);
  for (;;) {
    const { status, output } = run(command.text);
    assert.equal(status !== 0, command.fails, `${command.text}\nexited with ${status}:\n${output}`);
    const printed = output.replaceAll(/\s+/g, ' ');
    const missing = command.output.flatMap((line) => line.split('…')).find((part) => !printed.includes(part));
    if (missing === undefined) return;
    assert.ok(Date.now() < deadline, `${command.text}\ndid not print ${missing}:\n${output}`);
    await sleep(250);
  }
}

/** A server, and a shell in an empty folder that has ippool installed and keeps its variables between commands. */
async function openTerminal(t: TestContext, flags: readonly string[]) {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-guide-'));
  const server = await startServer({ args: ['--data', join(folder, 'ippool-data'), ...flags] });
  t.after(async () => {
    await server.kill('SIGKILL');
    rmSync(folder, { recursive: true });
  });
  const withServerUrl = (text: string) => text.replaceAll('http://127.0.0.1:8080', server.url);
  const write = (name: string, content: string) => writeFileSync(join(folder, name), withServerUrl(content));

  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(ROOT, join(folder, 'node_modules/ippool'));
  symlinkSync(join(ROOT, 'config'), join(folder, 'config'));
  write('.variables', '');
  const env = {
    PATH: `${dirname(process.execPath)}:${process.env.PATH ?? ''}`,
    IPPOOL_SERVER: server.url,
    IPPOOL_URL: server.url,
    IPPOOL_MAIN: MAIN,
  };
  const prelude = `
    exec 2>&1
    set -o errexit -o pipefail -o allexport
    ippool() { node "$IPPOOL_MAIN" "$@"; }
    curl() { command curl --silent --show-error --fail-with-body "$@"; }
    source .variables`;
  const run = (text: string) => {
    const script = `${prelude}\n${withServerUrl(text)}\nexport -p > .variables`;
    const { status, stdout } = spawnSync('bash', ['-c', script], {
      cwd: folder,
      env,
      encoding: 'utf8',
      timeout: LIMIT_MS,
    });
    return { status, output: stdout };
  };
  return { write, run };
}
