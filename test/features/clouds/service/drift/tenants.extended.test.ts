import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Summary } from '../../../../../src/api/schemas/summary.ts';
import type { Scope } from '../../../../../src/core/engine/scope/scope.ts';
import { assertError } from '../../../../support/error-response.ts';
import { address, keyOf, NORTH, startDriftSite, subnet } from './site.ts';

it('a caller that is limited to some networks sees only the drift between those networks and their cloud subnets', async () => {
  let limit: Partial<Scope> = {};
  const site = await startDriftSite({ identify: () => ({ actor: 'anna', requestId: 'r', ...limit }) });
  const own = subnet('own', '10.0.1.0/24');
  const foreign = subnet('foreign', '10.0.2.0/24');
  await site.see([own, foreign]);
  await site.apply('import');
  await site.see([{ ...own, cidrs: ['10.0.0.0/23'] }, { ...foreign, name: 'secret' }, subnet('new', '10.0.3.0/24')]);
  await site.see([address('10.0.1.9'), address('10.0.2.9')]);
  const { network: _, ...unlinked } = address('10.0.1.10');
  await site.see([unlinked], { ...NORTH, provider: 'other' });
  const all = await site.list();
  assert.equal(all.length, 6);

  limit = { networks: new Set([site.networkAt('10.0.1.1').id]) };
  const visible = await site.list();
  assert.deepEqual(
    visible.map(({ subject }) => subject),
    ['10.0.0.0/23', '10.0.1.9'],
  );
  assert.equal((await site.get<{ total: number }>('/drift/summary')).body.total, 2);
  assert.equal((await site.get<Summary>('/summary')).body.critical_drift, 2);
  assert.equal((await site.get<unknown[]>('/drift/links')).body.length, 1);
  const ids = all.map(({ id }) => id).filter((id) => !visible.some((each) => each.id === id));
  for (const id of ids) {
    assertError(await site.get(`/drift/items/${id}`), 404, 'drift_not_found');
    assertError(
      await site.post(`/drift/items/${id}/ignore`, { reason: 'x', until: '2027-01-01' }),
      404,
      'drift_not_found',
    );
  }
  const { results } = await site.remedy({ remedy: 'import', ids, dry_run: false });
  assert.deepEqual(
    new Set(results.map(({ outcome, subject }) => `${outcome} ${String(subject)}`)),
    new Set(['unchanged null']),
  );
  assert.equal((await site.apply('import')).applied, 1);
  for (const remedy of ['correct', 'unlink']) {
    assert.equal((await site.apply(remedy)).results[0]?.code, 'forbidden', remedy);
  }
  assertError(await site.post('/drift/links', { observation: keyOf(foreign), network: 'own' }), 403, 'forbidden');
  for (const path of ['/drift/vrfs', '/drift/rules']) assertError(await site.get(path), 403, 'forbidden');
});

it('a limited token can block an address that an unknown device uses, and unblock the address once the device is gone', async () => {
  let limit: Partial<Scope> = {};
  const site = await startDriftSite({ identify: () => ({ actor: 'anna', requestId: 'r', ...limit }) });
  await site.see([subnet('own', '10.0.1.0/24')]);
  await site.apply('import');
  await site.see([address('10.0.1.9')]);
  limit = { networks: new Set([site.networkAt('10.0.1.1').id]) };
  assert.equal((await site.apply('decline')).applied, 1);
  await site.miss(address('10.0.1.9'));
  assert.equal((await site.apply('release')).applied, 1);
});
