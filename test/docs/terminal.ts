import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { LIMIT_MS } from '../support/limit.ts';
import type { Machine } from '../support/programs/machine.ts';
import { MAIN, startServer } from '../support/server.ts';
import { until } from '../support/until.ts';
import type { Command, scriptOf } from './guide-script.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

interface Result {
  readonly status: number | null;
  readonly output: string;
}

async function check(command: Command, run: (text: string) => Result | Promise<Result>) {
  let failure = '';
  const printsAll = async () => {
    const { status, output } = await run(command.text);
    assert.equal(status !== 0, command.fails, `${command.text}\nexited with ${status}:\n${output}`);
    const printed = output.replaceAll(/\s+/g, ' ');
    const missing = command.output.flatMap((line) => line.split('…')).find((part) => !printed.includes(part));
    failure = `did not print ${missing}:\n${output}`;
    return missing === undefined;
  };
  if (command.eventually) await until(command.text, printsAll, { everyMs: 250, details: () => failure });
  else assert.ok(await printsAll(), `${command.text}\n${failure}`);
}

interface TerminalOptions {
  /** Of the server. */
  readonly flags?: readonly string[] | undefined;
  /** Further variables; a PATH comes before the usual one. */
  readonly variables?: Readonly<Record<string, string>>;
}

/** A server, and a shell in an empty folder that has ippool installed and keeps its variables between commands. */
export async function openTerminal(t: TestContext, { flags = [], variables = {} }: TerminalOptions = {}) {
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
    HOME: folder,
    IPPOOL_RUN_DIR: `${folder}/.ippool-hook`, // root's default is a folder of this machine
    ...variables,
    PATH: [variables.PATH, dirname(process.execPath), process.env.PATH].filter(Boolean).join(':'),
    IPPOOL_SERVER: server.url,
    IPPOOL_URL: server.url,
    IPPOOL_RUN_DIR: join(folder, '.run'),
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
  const follow = async (script: ReturnType<typeof scriptOf>) => {
    for (const step of script) {
      if ('name' in step) write(step.name, step.content);
      else await check(step, run);
    }
  };
  return { url: server.url, write, run, follow };
}

/** Follows a page literally on a machine of its own. @param setup lines of shell that set the first variables */
export async function followOn(machine: Machine, script: ReturnType<typeof scriptOf>, setup = ''): Promise<void> {
  writeFileSync(join(machine.folder, '.variables'), setup);
  const run = async (text: string) => {
    const prelude = 'exec 2>&1; set -o errexit -o pipefail; source .variables';
    const { code, stdout } = await machine.run(`${prelude}\n${text}\nexport -p > .variables`);
    return { status: code, output: stdout };
  };
  for (const step of script) {
    if ('name' in step) writeFileSync(join(machine.folder, step.name), step.content);
    else await check(step, run);
  }
}
