import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite } from './site.ts';

describe('a report that confirms a hold', () => {
  it("the response to an agent's report can give only the number of held addresses instead of listing them", async (t) => {
    const { app, admin, register } = await startSite(t);
    const hv1 = await register(1, {});
    for (const vm of [1, 2, 3]) {
      await hv1.declare(vm);
      await admin.vms.delete(`vm${vm}`);
    }
    const report = { bindings: [{ networks: ['lan'] }], confirmed: await hv1.held(1) };
    const reading = t.mock.method(app.pool.network('default').reservationIndex, 'holdsFor');
    const { held_addresses, holds } = await hv1.client.hosts.report('hv1', report, { listHolds: false });
    assert.deepEqual([held_addresses, holds, reading.mock.callCount()], [2, undefined, 0]);
    assert.equal((await hv1.report()).holds?.length, 2);
  });
});
