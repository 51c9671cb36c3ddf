import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { AZURE } from '../../../../../src/features/clouds/provider/azure/type.ts';
import { testContext } from '../context.ts';
import { setEnvironment, without } from '../environment.ts';
import { type Reply, serve } from '../fake-server.ts';
import { never } from '../reading.ts';
import { PRINCIPAL, SUBSCRIPTION, TOKEN } from './fake.ts';
import { openSite } from './site.ts';

const json = (status: number, body: object): Reply => ({
  status,
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify(body),
});

/** A provider whose library finds the metadata service and Entra ID only on loopback, whatever identity it looks for. */
async function open(t: TestContext, identity: string, metadata: Parameters<typeof serve>[0], variables = {}) {
  const site = await openSite();
  const service = await serve(metadata);
  const environment = {
    ...without(/^(AZURE_|IDENTITY_|IMDS_|MSI_|(https?|all|no)_proxy$)/i),
    AZURE_POD_IDENTITY_AUTHORITY_HOST: service.url,
    AZURE_AUTHORITY_HOST: site.fake.origin,
    AZURE_RESOURCE_MANAGER_ENDPOINT: site.fake.origin,
    ...variables,
  };
  t.after(setEnvironment(environment));
  t.after(() => Promise.all([site.close(), service.close()]));
  const settings = { subscriptions: SUBSCRIPTION, regions: 'westeurope', ca: 'ca', identity };
  return { ...site, provider: AZURE.create(settings, testContext({ ...site, environment })) };
}

describe('the identity of a server in Azure', () => {
  // One test, because the library keeps the first metadata service for the life of the process.
  it("the Azure provider gets a managed identity's token from the metadata service, and fails until an identity is assigned", async (t) => {
    let isAssigned = false;
    const resources: unknown[] = [];
    const { provider, fake } = await open(t, 'managed', ({ url = '', headers }) => {
      const resource = new URL(url, 'http://fake').searchParams.get('resource');
      if (!isAssigned || headers.metadata !== 'true') {
        return json(400, { error: 'invalid_request', error_description: 'Identity not found' });
      }
      resources.push(resource);
      const expires_on = String(Math.floor(Date.now() / 1000) + 86_400);
      return json(200, { access_token: TOKEN, token_type: 'Bearer', resource, expires_on });
    });
    await assert.rejects(provider.validate(never()), { failure: 'denied', message: /assign .* AZURE_CLIENT_ID/ });
    isAssigned = true;
    assert.equal(await provider.validate(never()), 'managed identity');
    assert.deepEqual(resources, [fake.origin]);
  });

  it('an Azure workload identity is obtained with the token of a Kubernetes service account', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-identity-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'token');
    writeFileSync(file, 'service-account-token');
    const variables = {
      AZURE_TENANT_ID: PRINCIPAL.tenantId,
      AZURE_CLIENT_ID: PRINCIPAL.clientId,
      AZURE_FEDERATED_TOKEN_FILE: file,
    };
    const { provider, fake } = await open(t, 'workload', () => json(404, {}), variables);
    fake.assertion = readFileSync(file, 'utf8');
    assert.equal(await provider.validate(never()), `workload identity ${PRINCIPAL.clientId}`);
  });

  it("if the environment variables for an Azure workload identity are missing, the provider's error names them", async (t) => {
    const { provider } = await open(t, 'workload', () => json(404, {}));
    await assert.rejects(provider.validate(never()), { failure: 'denied', message: /AZURE_FEDERATED_TOKEN_FILE/ });
  });

  it('the Azure provider rejects settings that name both a managed identity and a secret with credentials', () => {
    const settings = { subscriptions: SUBSCRIPTION, regions: 'westeurope', identity: 'managed', credentials: 'x' };
    assert.throws(() => AZURE.create(settings, testContext()), { details: { field: 'settings.identity' } });
  });
});
