import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Account } from '../../../../src/api/schemas/accounts.ts';
import type { ImportResponse } from '../../../../src/api/schemas/imports.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

it('cloud accounts are included in an export, and are identical after an import into another server', async () => {
  const one = await startSite();
  const other = await startSite();
  const facts = { name: 'shop', regions: ['eu-west-1', 'us-east-1'], tier: 'prd', external_id: '=1', description: 'é' };
  await one.post('/accounts', { key: 'gcp:shop' });
  await one.post('/accounts', { key: 'aws:123456789012', ...facts });
  await one.post('/networks', { cidr: '10.1.0.0/16', account: 'aws:123456789012' });
  one.pass(60_000);
  await one.post('/accounts', { key: 'gcp:shop', name: 'changed' });
  other.pass(120_000);
  const { text } = await one.get('/export');
  const counts = async (path: string, body: object) => (await other.post<ImportResponse>(path, body)).body.accounts;
  const exported = JSON.parse(text) as Record<string, object[]>;
  assert.equal(await counts('/import?dry_run', exported), 2);
  assert.deepEqual((await other.get('/accounts')).body, []);
  assert.equal(await counts('/import', exported), 2);
  assert.equal((await other.get('/export')).text, text);
  assert.equal(await counts('/import', exported), 0);
  const { body: accounts } = await other.get<Account[]>('/accounts');
  assert.deepEqual({ ...accounts[0], ...facts }, accounts[0]);
  assert.doesNotMatch((await one.get('/export?network=default')).text, /accounts/);
  const wrong = await other.post('/import', {
    ...exported,
    accounts: [{ key: 'aws', created_at: '2026-01-01T00:00:00Z' }],
  });
  assertError(wrong, 400, 'invalid_request', 'accounts[0].key');
});
