import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { runHook } from '../config-files/hook-run.ts';
import { copyShellExample } from '../docs/shell-example.ts';
import { makeCertificates } from '../support/programs/certificates.ts';
import { missingTools } from '../support/programs/tools.ts';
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

describe('the scripts, if they cannot verify the certificate', () => {
  const wrongFiles = ['', others.ca, join(folder, 'missing.pem')];

  it('each command of vm-hook.sh exits with 1, and names IPPOOL_CACERT', async () => {
    const calls = [['start', 'vm-3'], ['destroy', 'vm-3'], ['offer']];
    for (const [index, call] of calls.entries()) {
      const env = { IPPOOL_CACERT: wrongFiles[index] };
      const { code, stdout, stderr } = await runHook({ folder, url: server.url, seconds: '1', env }, call);
      assert.deepEqual([code, stdout], [1, '']);
      assert.match(stderr, /\nippool: cannot verify the certificate of https:\S+ set IPPOOL_CACERT .*\n$/);
    }
  });

  it('the CNI plugin asks the runtime to try again, and names ipam.ca_file', async () => {
    for (const ca_file of wrongFiles) {
      const stdin = JSON.stringify({ cniVersion: '1.0.0', ipam: { server: server.url, ca_file } });
      const wrapper = join(process.cwd(), 'config/cni/ippool');
      const { stdout } = await runHook({ folder, url: '', wrapper, stdin, env: { CNI_COMMAND: 'ADD' } }, []);
      const { code, msg } = JSON.parse(stdout);
      assert.equal(code, 11);
      assert.match(msg, /set ipam\.ca_file .*curl: /);
    }
  });

  it('the CNI plugin also mentions host names, because the CA may be the right one', async () => {
    const stdin = JSON.stringify({ cniVersion: '1.0.0', ipam: { server: strict.url, ca_file: elsewhere.ca } });
    const wrapper = join(process.cwd(), 'config/cni/ippool');
    const { stdout } = await runHook({ folder, url: '', wrapper, stdin, env: { CNI_COMMAND: 'ADD' } }, []);
    assert.match(JSON.parse(stdout).msg, /check its host names and expiry/);
  });

  it('the shell example names IPPOOL_CACERT and the other causes', { skip: missingTools({ jq: 'jq' }) }, async () => {
    const example = join(folder, 'example');
    copyShellExample(example);
    writeFileSync(join(example, 'sleep'), '#!/bin/sh\n', { mode: 0o755 });
    const env = { PATH: `${example}:${process.env.PATH}`, IPPOOL_HYPERVISOR: 'hv1' };

    const wrapper = join(example, 'start-vm.sh');
    const { code, stderr } = await runHook({ folder, url: server.url, wrapper, env }, ['vm-3']);
    assert.equal(code, 1);
    assert.match(
      stderr,
      /\nCannot verify the certificate of https:\S+ Set IPPOOL_CACERT .* host names and expiry\.\n$/,
    );
  });
});
