import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, chownSync, existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import os, { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { loginPath, readLogin, saveLogin } from '../../src/cli/connect/login.ts';
import { type Finished, runCli } from '../support/cli.ts';
import { makeCertificates } from '../support/programs/certificates.ts';
import { missingTools } from '../support/programs/tools.ts';
import { MAIN } from '../support/server.ts';
import { ippool, type Service, startService } from './in-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'ippool-login-'));
const ca = join(folder, 'tls/ca.pem');
const others = makeCertificates(join(folder, 'others'), { names: 'DNS:ippool.example.com' });
let service: Service;
let open: Service;
let token: string;

before(async () => {
  service = await startService({ memory: true, 'tls-auto': true, 'tls-dir': dirname(ca) });
  open = await startService();
  const create = ['token', 'create', 'admin', '--role', 'admin', '--quiet'];
  token = (await ippool([...create, '--server', service.url, '--cacert', ca])).stdout.trim();
});
after(async () => {
  await Promise.all([service.stop(), open.stop()]);
  rmSync(folder, { recursive: true });
});

const newUser = () => ({ HOME: mkdtempSync(join(folder, 'home-')) });
const fingerprintOf = (path: string) => new X509Certificate(readFileSync(path)).fingerprint256;

function loggedIn(changes = {}) {
  const env = newUser();
  saveLogin({ server: service.url, token, ca: readFileSync(ca, 'utf8'), ...changes }, env);
  return env;
}

function assertEnds({ code, stdout, stderr }: Finished, expected: number, text: string): void {
  assert.equal(code, expected, stderr);
  assert.ok((stdout + stderr).includes(text), stdout + stderr);
}

describe('ippool login', () => {
  it('login saves the token in a file that only the user can read, and later commands use that token until logout', async () => {
    const env = newUser();
    assertEnds(await runCli(['login', service.url, '--cacert', ca], { env, stdin: `${token}\r\n` }), 0, 'Logged in');
    const path = loginPath(env)!;
    assert.deepEqual(
      [path, dirname(path)].map((each) => statSync(each).mode & 0o777),
      [0o600, 0o700],
    );
    assertEnds(await ippool(['allocate', '--vm', 'web1'], { env }), 0, '172.16.0.2');
    assertEnds(await ippool(['logout'], { env }), 0, path);
    assert.equal(existsSync(path), false);
    assertEnds(await ippool(['logout'], { env }), 0, 'not logged in');
  });

  it("login with --fingerprint and a bare HOST:PORT connects over HTTPS, and trusts the server's CA if the fingerprint matches", async () => {
    const env = newUser();
    const args = ['login', new URL(service.url).host, '--fingerprint', fingerprintOf(ca)];
    assertEnds(await runCli(args, { env, stdin: token }), 0, service.url);
    assertEnds(await ippool(['token', 'list'], { env }), 0, 'admin');
  });

  it('login does not echo the token in a terminal', { skip: missingTools({ script: 'bsdutils' }) }, async () => {
    const env = loggedIn({ token: 'former' });
    const child = spawn('script', ['-qfec', `"${process.execPath}" "${MAIN}" login ${service.url}`, '/dev/null'], {
      env: { PATH: process.env.PATH, ...env },
    });
    let text = '';
    child.stdout.on('data', (chunk) => {
      text += chunk;
      if (text.endsWith(`Token for ${service.url}: `)) child.stdin.write(`${token}\r`);
    });
    assert.deepEqual(await once(child, 'close'), [0, null], text);
    assert.equal(text.includes(token), false);
    assert.equal(readLogin(env)?.token, token);
  });

  it('login asks for no token if the service needs none, and warns if IPPOOL_SERVER overrides the saved login', async () => {
    const env = { ...loggedIn(), IPPOOL_SERVER: service.url };
    assertEnds(await ippool(['login', open.url], { env }), 0, 'unset IPPOOL_SERVER');
    assert.deepEqual(readLogin(env), { server: open.url, path: loginPath(env) });
  });

  it('a failed login keeps the previous login', async () => {
    const env = loggedIn({ server: open.url });
    const former = readLogin(env);
    const failures = [
      [[service.url], token, 3, '--fingerprint'],
      [[service.url, '--fingerprint', fingerprintOf(others.ca)], token, 3, 'fingerprint'],
      [[service.url, '--fingerprint', 'abc'], token, 2, '--fingerprint must be'],
      [[service.url, '--cacert', ca], 'wrong', 1, 'expired, or revoked'],
      [[service.url, '--cacert', ca], '', 2, 'requires a token'],
      [[service.url, '--cacert', ca], `Secret: ${token}`, 2, 'only the secret'],
      [[service.url.replace('https', 'http')], token, 2, 'write https://'],
      [[open.url, '--cacert', ca], token, 2, 'begins with https://'],
      [[`${open.url}/api/v1`], token, 2, 'does not answer as ippool'],
    ] as const;
    for (const [args, stdin, code, text] of failures) {
      assertEnds(await runCli(['login', ...args], { env, stdin }), code, text);
    }
    assert.deepEqual(readLogin(env), former);
  });

  it("login and other commands accept a web console URL, as copied from the browser's address bar, as the server URL", async () => {
    const env = newUser();
    assertEnds(
      await runCli(['login', `${service.url}/?a=b#/networks`, '--cacert', ca], { env, stdin: token }),
      0,
      'Logged in',
    );
    assert.equal(readLogin(env)?.server, service.url);
    assertEnds(await ippool(['network', 'list', '--server', `${open.url}/#/networks`]), 0, '172.16.0.0/24');
    assertEnds(
      await ippool(['network', 'list'], { env: loggedIn({ server: `${service.url}/#/networks` }) }),
      0,
      '172.16.0.0/24',
    );
  });

  it("login does not mistake another program's response for ippool's", async (t) => {
    let body = '';
    const other = createServer((_, response) => response.end(body)).listen(0, '127.0.0.1');
    t.after(() => other.close().closeAllConnections());
    await once(other, 'listening');
    const url = `http://127.0.0.1:${other.address().port}`;
    const env = loggedIn();
    for (body of ['', '{}', '[]', 'null', '[1]', '{"status":"healthy"}', '<html>']) {
      assert.notEqual((await ippool(['login', url], { env })).code, 0, body);
      assert.equal(readLogin(env)?.server, service.url);
      assert.doesNotMatch((await ippool(['doctor', '--server', url])).stdout, /ok +Service/, body);
      for (const words of ['list', 'status', 'doctor', 'network list', 'host list', 'why web1', 'allocate --vm a']) {
        const { stderr } = await ippool([...words.split(' '), '--server', url]);
        assert.doesNotMatch(stderr, /\n +at /, `${words}: ${body}`);
      }
    }
  });

  it('login fails without a home folder', async () => assertEnds(await ippool(['login', open.url]), 2, 'set HOME'));
});

describe('a command with a login', () => {
  it('a command says that it has not used the saved login if HOME is not set', async (t) => {
    const { HOME } = loggedIn();
    const userInfo = t.mock.method(os, 'userInfo', () => ({ homedir: HOME, username: 'root' }));
    syncBuiltinESMExports();
    t.after(() => {
      userInfo.mock.restore();
      syncBuiltinESMExports();
    });
    const cause = `HOME is not set, so the login in ${loginPath({ HOME })} was not used: set HOME=${HOME}, or User=root`;
    assertEnds(await ippool(['list', '--server', service.url]), 3, `ippool: ${cause}`);
    assertEnds(await ippool(['list', '--server', service.url, '--cacert', ca, '--json']), 1, `{"error":"${cause}`);
    assert.doesNotMatch((await ippool(['list', '--server', `unix:${folder}/missing.sock`])).stderr, /HOME/);
  });

  it("doctor warns if other users can read the saved login or the CA's key", async (t) => {
    const env = loggedIn();
    const paths = [join(dirname(ca), 'ca.key'), loginPath(env)];
    const warnings = async () => {
      const flags = ['--memory', '--tls-auto', '--tls-dir', dirname(ca), '--server', service.url, '--json'];
      const { findings } = JSON.parse((await ippool(['doctor', ...flags], { env })).stdout);
      return findings.filter(({ about }) => about === 'Secrets').map(({ level, what }) => `${level}: ${what}`);
    };
    assert.deepEqual(await warnings(), []);
    t.after(() => chmodSync(paths[0], 0o600));
    for (const path of paths) chmodSync(path, 0o644);
    assert.deepEqual(
      await warnings(),
      paths.map((path) => `warning: other users can read ${path}`),
    );
  });

  it('doctor checks the service of the login, unless its flags describe a service on this machine', async () => {
    const env = loggedIn();
    const { stdout } = await ippool(['doctor'], { env });
    assert.ok(stdout.includes(`${service.url}, version `), stdout);

    const socket = join(folder, 'own.sock');
    assertEnds(await ippool(['doctor', '--memory', '--socket', socket], { env }), 0, `responds at unix:${socket}`);

    const server = `unix:${folder}/missing.sock`;
    const down = await ippool(['doctor'], { env: loggedIn({ server }) });
    assert.ok(down.stdout.includes(`nothing responds at ${server}`), down.stdout);
    assert.doesNotMatch(down.stdout, /ippool setup/);
  });

  it('a login follows the rotation of its own token, and ignores that of another token', async () => {
    const admin = loggedIn();
    const secretOf = async (env: Record<string, string>, line: string) =>
      (await ippool(`token ${line} --quiet`.split(' '), { env })).stdout.trim();
    const first = await secretOf(admin, 'create anna --role admin');
    const env = loggedIn({ token: first });

    await secretOf(admin, 'create ci --role viewer');
    await secretOf(env, 'rotate ci');
    assert.equal(readLogin(env)?.token, first);

    for (const [variables, line] of [
      [{}, 'rotate anna'],
      [{}, 'rotate anna --grace 1h'],
      [{ IPPOOL_TOKEN: token }, 'rotate anna'],
    ] as const) {
      const secret = await secretOf({ ...env, ...variables }, line);
      assert.equal(readLogin(env)?.token, secret, line);
    }
    assertEnds(await ippool(['token', 'rotate', 'anna'], { env }), 0, `Saved the new secret in ${loginPath(env)}`);
    assertEnds(await ippool(['token', 'list'], { env }), 0, 'anna');
  });

  it('a rotation under sudo -E leaves the login readable by its user', { skip: process.getuid?.() !== 0 }, async () => {
    const created = await ippool('token create ben --role admin --quiet'.split(' '), { env: loggedIn() });
    const env = loggedIn({ token: created.stdout.trim() });
    const path = loginPath(env) ?? '';
    chownSync(path, 1000, 1000);

    assertEnds(await ippool(['token', 'rotate', 'ben'], { env }), 0, 'Saved the new secret');
    assert.equal(statSync(path).uid, 1000);
  });

  it('a command does not advise starting a new service when the logged-in service is down', async () => {
    const server = `unix:${folder}/missing.sock`;
    assertEnds(await ippool(['list', '--server', server]), 3, 'ippool serve');
    assertEnds(await ippool(['list'], { env: loggedIn({ server }) }), 3, 'check that the service is running');
    assertEnds(await ippool(['list', '--server', server], { env: loggedIn() }), 3, `--server ${service.url}`);
  });

  it('if the saved login file is damaged, a command names the file without printing its content, and still works with --server', async () => {
    const env = loggedIn();
    writeFileSync(loginPath(env)!, token);
    const stderr = `ippool: ${loginPath(env)} is damaged: run ippool login again, or ippool logout\n`;
    assert.deepEqual(await ippool(['list'], { env }), { code: 2, stdout: '', stderr });
    assertEnds(await ippool(['status', '--server', open.url], { env }), 0, 'ready');
    assertEnds(await ippool(['logout'], { env }), 0, 'Removed');
  });
});

describe('a TLS error', () => {
  const list = (url: string, ...flags: string[]) => ippool(['list', '--server', url, ...flags]);

  it('if the CLI is given the wrong CA for a server, the TLS error names the file that the CA came from', async () => {
    assertEnds(await list(service.url, '--cacert', others.ca), 3, `the CA in ${others.ca}`);
    assertEnds(await list(service.url, '--cacert', others.key), 3, `${others.key} contains no certificate`);
    const env = loggedIn({ ca: readFileSync(others.ca, 'utf8') });
    assertEnds(await ippool(['list'], { env }), 3, `the CA in ${loginPath(env)}`);
  });

  it('a TLS error names an invalid client certificate file', async () => {
    const wrongKey = join(folder, 'others/ca.key');
    const pairs = [
      [others.cert, wrongKey, `${wrongKey} does not match ${others.cert}`],
      [wrongKey, others.key, `${wrongKey} must contain a certificate`],
      [others.cert, ca, `${ca} must contain a key`],
    ] as const;
    for (const [cert, key, text] of pairs) {
      assertEnds(await list(service.url, '--cacert', ca, '--cert', cert, '--key', key), 3, text);
    }
  });

  it('a TLS error names the host whose certificate has the wrong name or has expired', async (t) => {
    const cases = [
      [others, 'is for ippool.example.com, not for 127.0.0.1'],
      [makeCertificates(join(folder, 'expired'), { days: -1 }), 'expired/ca.pem, has expired'],
    ] as const;
    for (const [files, text] of cases) {
      const wrong = await startService({ memory: true, 'tls-cert': files.cert, 'tls-key': files.key });
      t.after(() => wrong.stop());
      assertEnds(await list(wrong.url, '--cacert', files.ca), 3, text);
    }
  });

  it('a TLS error says that the port does not use TLS', async () => {
    assertEnds(await list(open.url.replace('http', 'https')), 3, `${new URL(open.url).host} does not use TLS`);
  });
});
