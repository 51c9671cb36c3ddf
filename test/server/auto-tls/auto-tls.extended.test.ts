import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { openAuthority } from '../../../src/server/auto-tls/authority.ts';
import { RenewingCertificate } from '../../../src/server/auto-tls/renewing-certificate.ts';
import { nodeFetch } from '../../../src/client/node-fetch.ts';
import { servedCertificate } from '../../../src/cli/doctor/certificates.ts';
import { clusterProbe } from '../../../src/server/wiring/cluster-probe.ts';
import { start } from '../../../src/server/wiring/compose.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { machineNames } from '../../../src/config/machine-names.ts';
import { ServerTls } from '../../../src/config/server-tls.ts';
import { noteApiUrl, notedApiUrl } from '../../../src/features/cluster/etcd-member/api-url.ts';
import { LIMIT_MS, RAISED_LIMITS } from '../../support/limit.ts';
import { until } from '../../support/until.ts';

const DAY = 86_400_000;

function folder(t: TestContext): string {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-auto-tls-'));
  t.after(() => rmSync(dir, { recursive: true }));
  return dir;
}

async function serve(t: TestContext, dir: string, flags = {}, now = Date.now): Promise<string> {
  const all = { memory: true, port: '0', 'log-level': 'error', 'tls-auto': true, 'tls-dir': dir, ...flags };
  const running = await start(loadConfig(all, undefined, {}), assert.ifError, now);
  t.after(() => running.stop());
  return running.url;
}

/** Opens a new connection. Node checks the certificate against the name in `Host`. */
async function statusOf(url: string, dir: string, host = '127.0.0.1'): Promise<number> {
  const fetch = nodeFetch(undefined, { ca: readFileSync(join(dir, 'ca.pem')) });
  const response = await fetch(`${url}/api/v1/networks`, { method: 'GET', headers: { host, connection: 'close' } });
  await response.text();
  return response.status;
}

describe('serve --tls-auto', () => {
  it("the --tls-auto certificate covers the machine's names and those that the operator adds", async (t) => {
    const dir = folder(t);
    const flags = {
      'tls-name': 'A.example.,2001:db8::5',
      'allow-host': 'b.example',
      'advertise-url': 'https://c.example',
    };
    const url = await serve(t, dir, flags);
    for (const name of ['127.0.0.1', 'localhost', 'a.example', 'b.example', 'c.example', ...machineNames()]) {
      assert.equal(await statusOf(url, dir, name), 200, name);
    }
    assert.ok((await servedCertificate(url, LIMIT_MS))!.checkIP('2001:db8::5'));
    await assert.rejects(statusOf(url, dir, 'other.example'), /certificate.*a\.example/);
  });

  it(
    'a running --tls-auto server renews its certificate when its clock jumps two years ahead, and clients with a correct clock can still connect',
    { timeout: LIMIT_MS },
    async (t) => {
      const dir = folder(t);
      let offset = 0;
      const url = await serve(t, dir, {}, () => Date.now() + offset);
      const expiry = async () => Date.parse((await servedCertificate(url, LIMIT_MS))!.validTo);
      const first = await expiry();
      offset = 731 * DAY;
      assert.ok(first > Date.now() + offset);
      await until(async () => (await expiry()) >= first + offset, { everyMs: 100 });
      assert.equal(await statusOf(url, dir), 200);
    },
  );

  it("if the CA key of --tls-auto is copied to a second server, clients that trust the first server's CA also trust the second server", async (t) => {
    const first = folder(t);
    const second = folder(t);
    await openAuthority(first);
    copyFileSync(join(first, 'ca.key'), join(second, 'ca.key'));
    assert.equal(await statusOf(await serve(t, second), first), 200);
  });

  it('cluster nodes can check that a node is alive when that node uses --tls-auto', async (t) => {
    t.mock.method(AbortSignal, 'timeout', () => t.signal);
    // The probe skips the usual spellings of loopback.
    const url = (await serve(t, folder(t))).replace('127.0.0.1', '[::ffff:127.0.0.1]');
    assert.equal(await clusterProbe({ timeLimits: RAISED_LIMITS }, { hasEnded: () => false }).node({ url }), true);
  });

  it('cluster status finds a --tls-auto node that listens on all addresses', async (t) => {
    const dir = folder(t);
    await noteApiUrl(dir, (await serve(t, dir)).replace('127.0.0.1', '0.0.0.0'));
    assert.equal(await statusOf(notedApiUrl(dir)!, dir, new URL(notedApiUrl(dir)!).hostname), 200);
  });

  it('a server with --tls-auto and --tls-client-ca rejects a client that has no certificate', async (t) => {
    const dir = folder(t);
    const clients = folder(t);
    await openAuthority(clients);
    assert.equal(await statusOf(await serve(t, dir, { 'tls-client-ca': join(clients, 'ca.pem') }), dir), 403);
  });

  it('serve --tls-auto refuses conflicting settings and invalid names', () => {
    const names = ['https://a', 'a:8080', '10.0.0.256', 'a b', '*.example', '0.0.0.0', 'a,,b'];
    for (const flags of [{ 'tls-cert': 'a' }, { socket: '/tmp/a' }, ...names.map((name) => ({ 'tls-name': name }))]) {
      assert.throws(() => loadConfig({ 'tls-auto': true, ...flags }, undefined, {}), { code: 'usage' });
    }
  });

  it("serve --tls-auto finds the machine's fully qualified domain name in /etc/hosts", () => {
    const hosts = '127.0.1.1 hv1.example.com hv1 # hv1.old\n10.0.0.2 hv1.elsewhere.com\n';
    assert.deepEqual(machineNames('HV1', hosts), ['hv1.example.com', 'hv1']);
  });
});

describe('RenewingCertificate', () => {
  it("the --tls-auto certificate is renewed after 30 days, after the clock goes back, and when the machine's address changes", async (t) => {
    let now = 20_000 * DAY;
    let address = '192.0.2.1';
    const options = { files: new ServerTls({}), names: () => [address], now: () => now };
    const certificate = await RenewingCertificate.issue({ authority: await openAuthority(folder(t)), ...options });
    const renewsAfter = async (ms: number) => {
      now += ms;
      return (await certificate.changed()) !== undefined;
    };
    assert.equal(await renewsAfter(29 * DAY), false);
    assert.equal(await renewsAfter(DAY), true);
    assert.equal(await renewsAfter(-731 * DAY), true);
    address = '192.0.2.2';
    assert.equal(await renewsAfter(10_000), true);
    assert.equal(new X509Certificate(certificate.current.cert!).subjectAltName, 'IP Address:192.0.2.2');
  });

  it('when the machine loses an IP address, the --tls-auto certificate keeps listing it until the next scheduled renewal', async (t) => {
    let now = 20_000 * DAY;
    let addresses = ['192.0.2.1', '192.0.2.2'];
    const options = { names: () => addresses, now: () => now };
    const certificate = await RenewingCertificate.issue({ authority: await openAuthority(folder(t)), ...options });
    addresses = ['192.0.2.1'];
    now += DAY;
    assert.equal(await certificate.changed(), undefined);
    now += 29 * DAY;
    await certificate.changed();
    assert.equal(new X509Certificate(certificate.current.cert!).subjectAltName, 'IP Address:192.0.2.1');
  });
});

describe('openAuthority', () => {
  it('--tls-auto creates only one CA and private key, even if several nodes start at once', async (t) => {
    const dir = join(folder(t), 'data', 'tls');
    const all = await Promise.all([1, 2, 3].map(() => openAuthority(dir)));
    assert.equal(new Set([...all, await openAuthority(dir)].map(({ certificate }) => certificate)).size, 1);
    assert.deepEqual(readdirSync(dir).sort(), ['ca.key', 'ca.pem']);
    assert.equal(statSync(join(dir, 'ca.key')).mode & 0o777, 0o600);
  });

  it("--tls-auto never replaces its CA if the CA's key is mismatched, damaged, or missing", async (t) => {
    const dir = folder(t);
    const other = folder(t);
    const { certificate } = await openAuthority(dir);
    await openAuthority(other);
    const key = join(dir, 'ca.key');
    for (const damage of [
      () => copyFileSync(join(other, 'ca.key'), key),
      () => writeFileSync(key, 'x'),
      () => rmSync(key),
    ]) {
      damage();
      await assert.rejects(openAuthority(dir), { code: 'usage', message: /ca\.key/ });
    }
    assert.equal(readFileSync(join(dir, 'ca.pem'), 'utf8'), certificate);
  });
});
