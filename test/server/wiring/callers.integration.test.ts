import assert from 'node:assert/strict';
import { chmodSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import request from 'supertest';
import { runCli } from '../../support/cli.ts';
import { makeCertificates } from '../../support/programs/certificates.ts';
import { startServer } from '../../support/server.ts';

const dir = mkdtempSync(join(tmpdir(), 'ippool-callers-'));
after(() => rmSync(dir, { recursive: true }));

const DANGER = /anyone who can connect to 0\.0\.0\.0 can change everything/;
const ALL = ['--host', '0.0.0.0'];

describe('a service without a token that others can reach', () => {
  it('with --require-token, a server that has no token yet starts only on loopback, even if its data comes from an earlier release', async (t) => {
    const data = join(dir, 'restored');
    cpSync(fileURLToPath(new URL('../../core/store/journal/fixture-v5', import.meta.url)), data, { recursive: true });
    const args = ['--data', data, '--require-token', '--insecure-no-auth'];
    const { code, stderr } = await runCli(['serve', '--port', '0', ...args, ...ALL]);
    assert.equal(code, 2);
    assert.match(stderr, /no token exists.*ippool setup server/);
    const server = await startServer({ args });
    t.after(() => server.kill('SIGKILL'));
    const headers = { 'X-Forwarded-For': '192.0.2.7' };
    assert.equal((await fetch(`${server.url}/api/v1/networks`, { headers })).status, 401);
  });

  it('a service without a token starts on all interfaces, and logs whom it serves', async (t) => {
    for (const [flags, logged] of [
      [[], /no token exists, so only this machine is served/],
      [['--insecure-no-auth'], DANGER],
    ] as const) {
      const server = await startServer({ args: ['--memory', ...ALL, ...flags] });
      t.after(() => server.kill('SIGKILL'));
      assert.match(server.stdout(), logged);
    }
  });

  it("without a token, another machine's certificate lets it in only if the server has --tls-client-ca", async (t) => {
    const { ca, cert, key } = makeCertificates(join(dir, 'tls'));
    for (const [flags, status] of [
      [['--tls-client-ca', ca], 200],
      [[], 401],
    ] as const) {
      const server = await startServer({ args: ['--memory', '--tls-cert', cert, '--tls-key', key, ...flags] });
      t.after(() => server.kill('SIGKILL'));
      const call = request(server.url).get('/api/v1/networks').set('X-Forwarded-For', '192.0.2.7');
      await call.ca(readFileSync(ca)).cert(readFileSync(cert)).key(readFileSync(key)).expect(status);
    }
  });

  it('a new service listens on all interfaces and requires authentication if --admin-token-file provides the first token', async (t) => {
    const file = join(dir, 'secret');
    const secret = 'a'.repeat(64);
    writeFileSync(file, `${secret}\n`);
    const server = await startServer({ args: ['--data', join(dir, 'own'), ...ALL, '--admin-token-file', file] });
    t.after(() => server.kill('SIGKILL'));
    assert.doesNotMatch(server.stdout(), /no token exists/);
    const url = new URL('/api/v1/networks', server.url.replace('0.0.0.0', '127.0.0.1'));
    assert.equal((await fetch(url)).status, 401);
    assert.equal((await fetch(url, { headers: { Authorization: `Bearer ${secret}` } })).status, 200);
  });
});

describe('a data folder that every user can change', () => {
  it('the server warns at startup about a data folder that every user can change', async (t) => {
    const data = mkdtempSync(join(dir, 'open-'));
    chmodSync(data, 0o777);
    const server = await startServer({ args: ['--data', data] });
    t.after(() => server.kill('SIGKILL'));
    assert.ok(server.stdout().includes(`chmod o-w ${data}`), server.stdout());
  });
});
