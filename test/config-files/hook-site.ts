import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import type { TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { type Server, startServer } from '../support/server.ts';
import { type Env, forward, ipIn, runHook } from './hook-run.ts';

export const UUID = '0b2f4a0e-1c5d-4e7a-9f3b-6d8c2e1a7b90';

type Call = 'start' | 'offer' | 'release' | 'bulk';
type Handler = (response: ServerResponse, request: IncomingMessage) => unknown;

/** A host whose hook reaches ippool through a proxy, so that the URL stays when the server is replaced. */
export async function makeSite(t: TestContext) {
  const folder = fs.mkdtempSync(join(tmpdir(), 'ippool-offers-'));
  const runDir = join(folder, 'run');
  // With --memory, a server would notice no loss.
  const startEmpty = (...args: string[]) =>
    startServer({ args: ['--data', fs.mkdtempSync(join(folder, 'data-')), ...args] });
  let server = await startEmpty();

  const calls: Call[] = [];
  /** A handler responds in place of the server. */
  const handlers: Partial<Record<Call, Handler>> = {};
  const proxy = createServer((request, response) => {
    const call = /start|offer|release|bulk/.exec(request.url!)![0] as Call;
    calls.push(call);
    if (handlers[call]) handlers[call](response, request);
    else forward(server.url, request, response);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  t.after(async () => {
    proxy.close().closeAllConnections();
    await server.kill('SIGKILL');
    fs.rmSync(folder, { recursive: true });
  });

  const client = () => new Client({ server: server.url });
  const attempt = (words: string, env: Env = {}) =>
    runHook({ folder, url, seconds: '100', env: { IPPOOL_HYPERVISOR: 'hv1', ...env } }, words.split(' '));
  return {
    url,
    folder,
    runDir,
    startEmpty,
    /** Passes a request on to the server. */
    forward: (request: IncomingMessage, response: ServerResponse) => forward(server.url, request, response),
    calls,
    handlers,
    client,
    attempt,
    /** Runs the hook, which must succeed without a warning, and returns the address that it prints. */
    async hook(words: string, env?: Env) {
      const { code, stdout, stderr } = await attempt(words, env);
      assert.deepEqual([code, stderr], [0, '']);
      return ipIn(stdout);
    },
    /** @param empty a server that is already running, for a loss that must not outlast a request's time limit */
    async loseData(empty?: Server) {
      const old = server;
      server = empty ?? (await startEmpty());
      await old.kill('SIGKILL');
    },
    async pool() {
      const lines = [];
      for await (const { ip, vm_id, nic, mac, hostname, host } of client().allocations.list()) {
        lines.push([ip, vm_id, nic, mac, hostname, host].filter(Boolean).join(' '));
      }
      return lines.sort();
    },
    files: (suffix = '') =>
      fs
        .readdirSync(runDir, { recursive: true, encoding: 'utf8' })
        .filter((name) => name.endsWith(suffix))
        .map((name) => join(runDir, name)),
    /** Returns the names of the responses and markers, without their times. */
    names: () =>
      fs
        .readdirSync(runDir, { recursive: true, encoding: 'utf8' })
        .filter((name) => name.includes('.json'))
        .map((name) => basename(name).replace(/,\d{13}|\.json/g, ''))
        .sort(),
  };
}
