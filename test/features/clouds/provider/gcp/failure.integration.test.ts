import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { GcpCredentials, SCOPES } from '../../../../../src/features/clouds/provider/gcp/credentials.ts';
import { parseGcpSettings } from '../../../../../src/features/clouds/provider/gcp/settings.ts';
import { GCP } from '../../../../../src/features/clouds/provider/gcp/type.ts';
import { testContext } from '../context.ts';
import { setEnvironment } from '../environment.ts';
import { serve } from '../fake-server.ts';
import { never, pagesOf, readSite } from '../reading.ts';
import { EMAIL, KEY_FILE } from './fake.ts';
import { providerOfFake } from './site.ts';

const GLOBAL = { account: 'gcp:host-net', region: '' };

describe('failures of Google Cloud', () => {
  for (const fault of ['throttled', 'transient', 'cut'] as const) {
    it(`reading Google Cloud gives the same result if every third response is ${fault}`, async (t) => {
      const { provider, fake, context } = await providerOfFake(t);
      const undisturbed = await readSite(provider);
      let requests = 0;
      fake.intercept = () => (++requests % 3 === 0 ? fault : undefined);
      assert.deepEqual(await readSite(provider), undisturbed);
      const failed = context.attempts.filter(({ outcome }) => outcome === (fault === 'cut' ? 'transient' : fault));
      assert.equal(failed.length, Math.floor(requests / 3));
    });
  }

  const rows = [
    ['unrelated JSON', 200, '{"ok":true}', 'transient'],
    ['an empty response', 200, '', 'transient'],
    ['a 404 from another server', 404, 'Not Found', 'denied'],
  ] as const;
  for (const [name, status, body, failure] of rows) {
    it(`Google Cloud: ${name} is classified as ${failure}, and never as an empty list`, async (t) => {
      const { provider, fake } = await providerOfFake(t);
      fake.intercept = () => ({ status, headers: {}, body });
      await assert.rejects(pagesOf(provider, 'network', GLOBAL), { failure });
    });
  }

  it('a Google Cloud permission error names the permission that the role lacks', async (t) => {
    const { provider, fake } = await providerOfFake(t);
    fake.intercept = () => 'denied';
    await assert.rejects(provider.validate(never()), { message: /403: Required 'compute.networks.list' permission/ });
  });

  it('resuming a Google Cloud listing from an expired page token fails with "gone"', async (t) => {
    const { provider } = await providerOfFake(t);
    await assert.rejects(pagesOf(provider, 'network', GLOBAL, 'networks:expired'), { failure: 'gone' });
  });
});

describe('credentials of Google Cloud', () => {
  const WITH_KEY = { projects: 'shop', credentials: 'key' };

  it('by default, the Google Cloud provider gets its credentials from the metadata server', async (t) => {
    const { provider } = await providerOfFake(t);
    assert.equal(await provider.validate(never()), EMAIL);
  });

  it('the Google Cloud provider reads its service account key from a configured secret, and uses a replacement key at once', async (t) => {
    const secrets = { key: JSON.stringify({ ...KEY_FILE, client_email: 'key@example.com' }) };
    const { provider } = await providerOfFake(t, WITH_KEY, { secrets });
    assert.equal(await provider.validate(never()), 'key@example.com');
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    secrets.key = JSON.stringify({ ...KEY_FILE, private_key: privateKey.export({ type: 'pkcs8', format: 'pem' }) });
    await assert.rejects(provider.validate(never()), { failure: 'denied', message: /401/ });
  });

  it("Google's library writes no warning into the log, whether the key is in a secret or in a file", async (t) => {
    const warn = t.mock.method(console, 'warn', () => undefined);
    const key = JSON.stringify({ ...KEY_FILE, client_email: 'key@example.com' });
    const { provider } = await providerOfFake(t, WITH_KEY, { secrets: { key } });
    assert.equal(await provider.validate(never()), 'key@example.com');

    using folder = mkdtempDisposableSync(join(tmpdir(), 'ippool-gcp-'));
    const file = join(folder.path, 'key.json');
    writeFileSync(file, key);
    process.env.GOOGLE_APPLICATION_CREDENTIALS = file;
    const settings = parseGcpSettings({ projects: 'shop' });
    assert.equal(await new GcpCredentials(settings, testContext(), SCOPES.read).describe(), 'key@example.com');
    assert.equal(warn.mock.callCount(), 0);
  });

  const secrets = {
    'is not JSON': 'top-secret',
    'has a damaged key': JSON.stringify({ ...KEY_FILE, private_key: 'top-secret' }),
    'names a file to send': JSON.stringify({ type: 'external_account', credential_source: { file: '/top-secret' } }),
  };
  for (const [name, key] of Object.entries(secrets)) {
    it(`Google Cloud credentials are refused, and not shown, if the secret ${name}`, async (t) => {
      const { provider, calls } = await providerOfFake(t, WITH_KEY, { secrets: { key } });
      await assert.rejects(provider.validate(never()), { failure: 'denied', message: /^(?!.*top-secret)/ });
      assert.deepEqual(calls, []);
    });
  }

  it('the Google Cloud provider reports a missing credentials file, and works without a restart once credentials are available', async (t) => {
    const { provider } = await providerOfFake(t);
    process.env.GOOGLE_APPLICATION_CREDENTIALS = '/nonexistent';
    await assert.rejects(provider.validate(never()), { failure: 'denied', message: /GOOGLE_APPLICATION_CREDENTIALS/ });
    delete process.env.GOOGLE_APPLICATION_CREDENTIALS;
    assert.equal(await provider.validate(never()), EMAIL);
  });

  it('fetching Google Cloud credentials is retried while the metadata server is overloaded', async (t) => {
    const { provider } = await providerOfFake(t, { projects: 'shop' }, { limits: { attempts: 1 } });
    const overloaded = await serve(() => ({ status: 503, headers: { 'metadata-flavor': 'Google' }, body: '' }));
    t.after(() => overloaded.close());
    const restore = setEnvironment({ GCE_METADATA_HOST: new URL(overloaded.url).host });
    await assert.rejects(provider.validate(never()), { failure: 'transient' }).finally(restore);
  });
});

describe('settings of Google Cloud', () => {
  const rows: readonly (readonly [field: string, settings: Record<string, string>])[] = [
    ['projects', {}],
    ['projects', { projects: 'shop/../other' }],
    ['regions', { projects: 'shop', regions: 'europe-west1-b' }],
    ['credentials', { projects: 'shop', credentials: '/etc/key' }],
    ['subscription', { projects: 'shop', subscription: 'projects/shop/topics/ippool:publish?' }],
  ];
  for (const [field, settings] of rows) {
    it(`the Google Cloud provider refuses the settings ${JSON.stringify(settings)}`, () => {
      const expected = { code: 'invalid_request', details: { field: `settings.${field}` } };
      assert.throws(() => GCP.create(settings, testContext()), expected);
    });
  }
});
