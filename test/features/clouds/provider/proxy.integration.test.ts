import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { AWS } from '../../../../src/features/clouds/provider/aws/type.ts';
import { AZURE } from '../../../../src/features/clouds/provider/azure/type.ts';
import { GCP } from '../../../../src/features/clouds/provider/gcp/type.ts';
import { NEUTRON } from '../../../../src/features/clouds/provider/neutron/type.ts';
import type { ProviderContext } from '../../../../src/features/clouds/provider/provider.ts';
import { PROXMOX } from '../../../../src/features/clouds/provider/proxmox/type.ts';
import { makeCertificates } from '../../../support/programs/certificates.ts';
import { awsEnvironment } from './aws/fake.ts';
import { seededFake } from './aws/site.ts';
import { openSite } from './azure/site.ts';
import { testContext } from './context.ts';
import { setEnvironment } from './environment.ts';
import { serve } from './fake-server.ts';
import { KEY_FILE } from './gcp/fake.ts';
import { providerOfFake } from './gcp/site.ts';
import { FakeProxmox } from './proxmox/fake.ts';
import { never } from './reading.ts';

type Environment = ProviderContext['environment'];

/** A proxy that tunnels only to loopback, for the user `ada`. */
async function startProxy(t: TestContext) {
  const sockets: Socket[] = [];
  const proxy = { url: '', tunnels: [] as string[], refusal: undefined as number | undefined };
  const server = createServer().on('connect', ({ url = '', headers }, client: Socket) => {
    sockets.push(client.on('error', () => client.destroy()));
    proxy.tunnels.push(url);
    const isKnown = headers['proxy-authorization'] === `Basic ${btoa('ada:hunter2')}`;
    const refusal = isKnown ? proxy.refusal : 407;
    if (refusal !== undefined) return void client.end(`HTTP/1.1 ${refusal} No\r\n\r\n`);
    const target = connect(Number(url.split(':')[1]), '127.0.0.1', () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
    sockets.push(target.on('error', () => client.destroy()));
    client.pipe(target).pipe(client);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  proxy.url = `http://ada:hunter2@127.0.0.1:${(server.address() as AddressInfo).port}`;
  return proxy;
}

/** Each starts a fake with TLS, and resolves with a function that tests a provider of it. */
const SITES = {
  async 'Proxmox VE'(t: TestContext) {
    const fake = await FakeProxmox.start();
    t.after(() => fake.close());
    return (environment: Environment) =>
      PROXMOX.create(fake.settings, testContext({ secrets: fake.secrets, environment })).validate(never());
  },
  async Azure(t: TestContext) {
    const site = await openSite();
    t.after(site.close);
    return (environment: Environment) =>
      AZURE.create(site.settings, testContext({ ...site, environment })).validate(never());
  },
  async AWS(t: TestContext) {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-proxy-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const { ca, cert, key } = makeCertificates(folder);
    const server = await serve(seededFake().respond, { cert: readFileSync(cert), key: readFileSync(key) });
    t.after(() => server.close());
    t.after(setEnvironment(awsEnvironment(server.url)));
    return (environment: Environment) =>
      AWS.create({}, testContext({ environment: { AWS_CA_BUNDLE: ca, ...environment } })).validate(never());
  },
};

describe('HTTPS_PROXY', () => {
  for (const [name, start] of Object.entries(SITES)) {
    it(`HTTPS_PROXY is used to reach ${name}, unless NO_PROXY has its address`, async (t) => {
      const proxy = await startProxy(t);
      const validate = await start(t);
      await validate({ HTTPS_PROXY: proxy.url, NO_PROXY: 'example.com, 127.0.0.0/8' });
      assert.equal(proxy.tunnels.length, 0);
      await validate({ https_proxy: proxy.url, no_proxy: 'example.com' });
      assert.ok(proxy.tunnels.length > 0);
    });

    it(`a proxy that refuses a tunnel to ${name} is named in the error, without its password`, async (t) => {
      const proxy = await startProxy(t);
      const validate = await start(t);
      for (const [status, failure] of [
        [302, 'denied'],
        [404, 'denied'],
        [503, 'transient'],
      ] as const) {
        proxy.refusal = status;
        const message = new RegExp(`^The proxy (?!.*hunter2).* responded with ${status} `);
        await assert.rejects(validate({ HTTPS_PROXY: proxy.url }), { failure, message });
      }
      const invalid = { failure: 'denied', message: /^HTTPS_PROXY must be (?!.*hunter2)/ };
      await assert.rejects(validate({ HTTPS_PROXY: proxy.url.replace('http', 'socks5') }), invalid);
    });
  }

  it("through a proxy, the certificate is checked against the target's address, not the proxy's", async (t) => {
    const proxy = await startProxy(t);
    const fake = await FakeProxmox.start();
    t.after(() => fake.close());
    const settings = { ...fake.settings, url: fake.settings.url.replace('127.0.0.1', '127.0.0.9') };
    const context = testContext({ secrets: fake.secrets, environment: { HTTPS_PROXY: proxy.url } });
    await assert.rejects(PROXMOX.create(settings, context).validate(never()), { message: /not trusted/ });
  });

  it('HTTPS_PROXY is used for Google Cloud and OpenStack', async (t) => {
    const proxy = await startProxy(t);
    const { url } = await providerOfFake(t);
    proxy.refusal = 403;
    const secure = url.replace('http', 'https');
    const environment = {
      HTTPS_PROXY: proxy.url,
      CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE: secure,
      OS_AUTH_URL: secure,
      OS_USERNAME: 'u',
      OS_PASSWORD: 'p',
      OS_PROJECT_NAME: 'p',
    };
    const context = testContext({ environment, secrets: { key: JSON.stringify(KEY_FILE) } });
    for (const provider of [
      GCP.create({ projects: 'shop', credentials: 'key' }, context),
      NEUTRON.create({}, context),
    ]) {
      await assert.rejects(provider.validate(never()), { message: /^The proxy .* 403/ });
    }
  });
});
