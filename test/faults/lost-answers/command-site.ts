// Turns a command line, and the lines that prepare its site, into a change for the trial.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { Client } from '../../../src/client/client.ts';
import { nodeFetch } from '../../../src/client/node-fetch.ts';
import { ippool } from '../../cli/in-process.ts';
import { type AppOptions, createTestApp, type TestApp } from '../../support/app.ts';
import type { Finished } from '../../support/cli.ts';
import { seededRandom } from '../../support/site.ts';
import type { Change, Site } from './trial.ts';

export interface CommandSite extends Site {
  readonly app: TestApp;
  /** The command line to try. */
  readonly line: string;
  readonly run: (line: string, url?: string) => Promise<Finished>;
}

export interface CommandCase extends Pick<Change, 'isQuick' | 'actsAnew'> {
  /** Its words are separated by spaces. `$ID` stands for the result of `prepare`, and `@NAME` for a file. */
  readonly line: string;
  /** The lines that run first, without the proxy. */
  readonly given?: readonly string[];
  readonly files?: Readonly<Record<string, string>>;
  readonly options?: () => AppOptions;
  /** Runs after `given`. */
  readonly prepare?: (site: Omit<CommandSite, 'line'>) => Promise<unknown> | undefined;
  /** @param results those of the command and its repetition */
  readonly verify?: (results: readonly Finished[], site: CommandSite) => Promise<void> | void;
}

/** The commands use the token `root`, which one of them rotates. The state is read with another. */
export const ROOT = 'r'.repeat(32);
const OBSERVER = 'o'.repeat(32);

export function changeOf(command: CommandCase): Change<CommandSite> {
  return {
    ...command,
    name: `ippool ${command.line}`,
    start: () => startCommandSite(command),
    open: (url, site) => {
      const results: Finished[] = [];
      const send = async () => {
        const result = await site.run(site.line, url);
        assert.doesNotMatch(result.stderr, /\n +at /);
        results.push(result);
        return result.code === 0;
      };
      const { verify } = command;
      return { send, lastWords: () => results.at(-1)?.stderr ?? '', verify: verify && (() => verify(results, site)) };
    },
  };
}

/** A service in this process. Its clock stands still, and no job changes the state behind a command's back. */
export async function startCommandSite({
  line,
  given = [],
  files = {},
  options,
  prepare,
}: CommandCase): Promise<CommandSite> {
  const app = await createTestApp({ random: seededRandom(), keepDeletedMs: 86_400_000, ...options?.() });
  app.clock.now = Date.now();
  const server = createServer((request, response) => void app.handler(request, response)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

  const folder = mkdtempSync(join(tmpdir(), 'ippool-lost-'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const stop = () => {
    app.feed.close();
    server.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  };

  const run = (words: string, through = url) => {
    const args = words.split(' ').map((word) => (word.startsWith('@') ? join(folder, word.slice(1)) : word));
    return ippool(args, { env: { IPPOOL_SERVER: through, IPPOOL_TOKEN: ROOT } });
  };

  try {
    const client = new Client({ server: url, token: OBSERVER, fetch: nodeFetch() });
    await new Client({ server: url, fetch: nodeFetch() }).tokens.create({
      name: 'observer',
      role: 'admin',
      secret: OBSERVER,
    });
    await client.tokens.create({ name: 'root', role: 'admin', secret: ROOT });

    for (const each of given) {
      const { code, stderr } = await run(each);
      assert.equal(code, 0, `${each}: ${stderr}`);
    }
    const site = { url, client, app, run, stop };
    const id = await prepare?.(site);
    return { ...site, line: typeof id === 'string' ? line.replace('$ID', id) : line };
  } catch (error) {
    stop();
    throw error;
  }
}

/** Starts a site that ends with the test. */
export async function siteFor(t: TestContext, setup: Omit<CommandCase, 'line'>): Promise<CommandSite> {
  const site = await startCommandSite({ ...setup, line: '' });
  t.after(() => site.stop());
  return site;
}

export async function addressesIn({ client }: Site): Promise<string[]> {
  const ips: string[] = [];
  for await (const { ip } of client.allocations.list()) ips.push(ip);
  return ips;
}
