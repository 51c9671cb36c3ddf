import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { makeCertificates } from '../support/programs/certificates.ts';
import { type Finished, runCli } from '../support/cli.ts';
import { type Server, startServer } from '../support/server.ts';

const folder = mkdtempSync(join(tmpdir(), 'ippool-cli-tls-'));
const files = makeCertificates(join(folder, 'own'));
// It names no address at which a command on the same machine reaches the server.
const elsewhere = makeCertificates(join(folder, 'elsewhere'), { names: 'DNS:ippool.example.com' });
const others = makeCertificates(join(folder, 'others'));
let server: Server;
let strict: Server;

before(async () => {
  const start = ({ cert, key }: typeof files, ...args: string[]) =>
    startServer({ args: ['--memory', ...args], env: { IPPOOL_TLS_CERT: cert, IPPOOL_TLS_KEY: key } });
  [server, strict] = await Promise.all([start(files), start(elsewhere, '--tls-client-ca', files.ca)]);
});
after(async () => {
  await Promise.all([server.kill('SIGKILL'), strict.kill('SIGKILL')]);
  rmSync(folder, { recursive: true });
});

const assertPrints = ({ code, stdout, stderr }: Finished, pattern: RegExp) => {
  assert.deepEqual([code, stderr], [0, '']);
  assert.match(stdout, pattern);
};

describe('ippool --server https://…', () => {
  it('the CLI trusts the CA that --cacert or IPPOOL_CACERT names', async () => {
    assert.match(server.url, /^https:/);
    const flags = ['allocate', '--vm', 'vm-1', '--server', server.url, '--cacert', files.ca];
    assertPrints(await runCli(flags), /172\.16\.0\./);
    assertPrints(await runCli(['list'], { env: { IPPOOL_SERVER: server.url, IPPOOL_CACERT: files.ca } }), /vm-1/);
  });

  it('the CLI refuses an untrusted server certificate, and suggests --cacert', async () => {
    for (const more of [[], ['--cacert', others.ca]]) {
      const { code, stderr } = await runCli(['stats', '--server', server.url, ...more]);
      assert.equal(code, 3);
      assert.match(stderr, /certificate.*: pass its CA certificate with --cacert/);
    }
  });

  it('the error for an http:// URL of a TLS server suggests https://', async () => {
    const { code, stderr } = await runCli(['stats', '--server', server.url.replace('https', 'http')]);
    assert.equal(code, 2);
    assert.match(stderr, /This port uses TLS: write https:/);
  });

  it('the CLI presents a client certificate', async () => {
    const { port } = new URL(strict.url);
    const env = { IPPOOL_PORT: port, IPPOOL_TLS_CERT: elsewhere.cert };
    const { code, stderr } = await runCli(['stats'], { env });
    assert.equal(code, 1);
    assert.match(stderr, /needs a client certificate/);
    assertPrints(await runCli(['stats', '--cert', files.cert, '--key', files.key], { env }), /172\.16\.0\.0/);
  });
});

describe('a command with the variables of a server with TLS', () => {
  it("a command run with the server's IPPOOL_PORT and IPPOOL_TLS_CERT connects over TLS, and trusts only that certificate", async () => {
    const { port } = new URL(server.url);
    assertPrints(await runCli(['stats'], { env: { IPPOOL_PORT: port, IPPOOL_TLS_CERT: files.cert } }), /172\.16\.0\.0/);
    const { code, stderr } = await runCli(['stats'], { env: { IPPOOL_PORT: port, IPPOOL_TLS_CERT: others.cert } });
    assert.equal(code, 3);
    assert.match(stderr, /certificate/);
  });
});

describe('vm-hook.sh', () => {
  it('vm-hook.sh works with an https URL', async () => {
    const env = {
      PATH: process.env.PATH,
      IPPOOL_URL: server.url,
      IPPOOL_RUN_DIR: join(folder, 'run'),
      IPPOOL_CACERT: files.ca,
    };
    const { stdout } = await promisify(execFile)('config/vm-hook.sh', ['start', 'vm-2'], { env });
    assert.match(stdout, /^IP='172\.16\.0\./);
  });
});
