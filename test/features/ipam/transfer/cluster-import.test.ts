// A cluster checks a whole import, and then commits it part by part. Other requests come in between.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import request from 'supertest';
import { Transactions } from '../../../../src/core/engine/commit/transactions.ts';
import { createTestApp, type TestApp } from '../../../support/app.ts';
import { requestOf, SCOPE } from '../../../support/service.ts';

const VM = { network: 'default', owner: { vm_id: 'a', nic: '' } };

/** Imports a changed copy of the network `default`. @param between runs after the import has been checked */
async function importCopy(t: TestContext, app: TestApp, between: () => Promise<unknown>) {
  const { body } = await request(app.handler).get('/api/v1/export');
  const copy = { ...body, networks: [{ ...body.networks[0], description: 'imported' }], allocations: [] };
  const original = Transactions.prototype.rehearse;
  const { mock } = t.mock.method(Transactions.prototype, 'rehearse', async function (...args) {
    mock.restore();
    const checked = await original.apply(this, args);
    await between();
    return checked;
  });
  const { status } = await request(app.handler).post('/api/v1/import').send(copy);
  const { settings, count } = app.pool.network('default');
  return [status, settings.description === 'imported', count];
}

describe('an import in parts, of a network that exists', () => {
  const start = () => createTestApp({ cidr: '10.0.0.0/24', atOnce: 3, sticky_seconds: 0, cooldown_seconds: 0 });

  it('an import into a cluster keeps a network instead of overwriting it if the network gets its first allocation during the import', async (t) => {
    const app = await start();
    assert.deepEqual(await importCopy(t, app, () => app.allocations.allocate(SCOPE, requestOf('a'))), [200, false, 1]);
  });

  it('an import into a cluster creates a network again if the network that it was going to overwrite is deleted during the import', async (t) => {
    const app = await start();
    assert.deepEqual(await importCopy(t, app, () => app.networks.remove(SCOPE, 'default', false)), [200, true, 0]);
  });

  it("an import into a cluster overwrites an existing network if the network's only allocation is released during the import", async (t) => {
    const app = await start();
    await app.allocations.allocate(SCOPE, requestOf('a'));
    assert.deepEqual(await importCopy(t, app, () => app.allocations.release(SCOPE, VM)), [200, true, 0]);
  });
});
