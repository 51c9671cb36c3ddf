import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { Visibility } from '../../../../src/core/engine/scope/visibility.ts';
import { Verification } from '../../../../src/features/ipam/reports/verification.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { createTestApp, type TestApp } from '../../../support/app.ts';
import { ipOf, requestOf, SCOPE } from '../../../support/service.ts';

const DAY_MS = 86_400_000;
const ORIGIN = { at: 0, actor: 'nobody', request_id: 'r-0' } as const;

/** A site with allocations, a cooling address, and exclusions, in IPv4 and IPv6. */
async function start(): Promise<TestApp> {
  const app = await createTestApp({
    cidr: '10.0.0.0/24',
    cooldown_seconds: 3600,
    excluded: [{ family: 4, first: 0x0a000064n, last: 0x0a00006en }],
  });
  const v6 = { network: 'v6', cidr: 'fd00::/64', excluded: ['fd00::9'], strategy: 'lowest', ...ORIGIN } as const;
  app.pool.apply({ type: 'network_added', ...v6 });
  for (const network of ['default', 'v6']) {
    for (let vm = 0; vm < 30; vm++) {
      await app.allocations.allocate(
        SCOPE,
        requestOf(`vm-${vm}`, { network, attributes: { mac: `52:54:00:00:00:${vm + 10}` } }),
      );
    }
    await app.allocations.release(SCOPE, { network, owner: { vm_id: 'vm-7', nic: '' } });
  }
  return app;
}

const found = async ({ verification }: Pick<TestApp, 'verification'>) =>
  (await verification.run(SCOPE)).conflicts.map(({ kind, object }) => `${kind} ${object?.at ?? ''}`);

describe('verification.run', () => {
  it('the consistency check reports a long-expired lease only if the lease cannot be released, as on a full disk', async (t) => {
    const store = new MemoryStore();
    const app = await createTestApp({ cidr: '10.0.0.0/24', store });
    await app.allocations.allocate(SCOPE, requestOf('vm-1', { ttl: 1 }));
    app.pass(DAY_MS);
    const { mock } = t.mock.method(store, 'commit', () => Promise.reject(new PoolError('storage_full', 'no room')));
    assert.deepEqual(await found(app), ['overdue_lease 10.0.0.0/24']);
    mock.restore();
    assert.deepEqual(await found(app), []);
  });

  it('the consistency check reports no problem in valid data, even while the data changes', async () => {
    const app = await start();
    const { conflicts, allocations, compared } = await app.verification.run(SCOPE);
    assert.deepEqual([conflicts, allocations], [[], 58]);
    assert.ok(compared >= 20, String(compared));
    const running = { is: true };
    const changes = (async () => {
      for (let vm = 0; running.is; vm++) {
        await app.allocations.allocate(SCOPE, requestOf(`new-${vm}`));
        await app.allocations.release(SCOPE, { network: 'default', owner: { vm_id: `new-${vm}`, nic: '' } });
        app.pass(60_000);
        await new Promise(setImmediate);
      }
    })();
    for (let round = 0; round < 20; round++) assert.deepEqual(await found(app), []);
    running.is = false;
    await changes;
  });

  it('the consistency check finds an address that is both allocated and free, and one that is neither', async () => {
    const app = await start();
    const { allocation } = await app.listing.get(SCOPE, { network: 'default', owner: { vm_id: 'vm-3', nic: '' } });
    const { free, origin } = app.pool.network('default');
    free.add(allocation.offset, allocation.offset);
    free.delete(0xfan, 0xfan);
    assert.equal(origin, 0x0a000000n);
    assert.deepEqual(await found(app), [
      `duplicate_allocation ${app.pool.network('default').ipAt(allocation.offset)}`,
      'lost_address 10.0.0.250',
    ]);
  });

  it('the consistency check finds a lease that would never expire', async (t) => {
    const app = await start();
    await app.allocations.allocate(SCOPE, requestOf('sound', { ttl: 120 }));
    t.mock.method(app.pool.network('default').leases, 'change', () => undefined);
    await app.allocations.allocate(SCOPE, requestOf('lost', { ttl: 60 }));
    const lost = await app.listing.get(SCOPE, { network: 'default', owner: { vm_id: 'lost', nic: '' } });
    assert.deepEqual(await found(app), [`lost_address ${ipOf(lost)}`]);
  });

  it('the consistency check finds an allocation that is missing from the history', async () => {
    const app = await start();
    const located = await app.listing.get(SCOPE, { network: 'default', owner: { vm_id: 'vm-0', nic: '' } });
    const { network, allocation } = located;
    app.pass(DAY_MS);
    await app.allocations.release(SCOPE, { network: 'default', owner: { vm_id: 'vm-0', nic: '' } });
    network.advance(app.clock.now + DAY_MS);
    network.put(allocation);
    assert.deepEqual(await found(app), [`history_mismatch ${ipOf(located)}`]);
  });

  it("the consistency check reports a VM's day-old reservation with low severity, and an allocation in a deprecated network with medium", async () => {
    const app = await start();
    await app.networks.update(SCOPE, 'v6', { status: 'deprecated' });
    const range = { first: 0x0a0000c8n, last: 0x0a0000c8n, family: 4 } as const;
    await app.reservations.add(SCOPE, 'default', {
      range,
      reason: 'planned',
      owner: { vm_id: 'later', nic: '' },
      expires_at: undefined,
    });
    app.pass(DAY_MS);
    const { conflicts } = await app.verification.run(SCOPE);
    assert.deepEqual(
      conflicts.map(({ kind, severity }) => [kind, severity]),
      [
        ['long_running_reservation', 'low'],
        ['allocation_in_inactive_network', 'medium'],
      ],
    );
  });

  it('the consistency check accepts a permanent reservation for nobody', async () => {
    const app = await start();
    const range = { first: 0x0a0000c8n, last: 0x0a0000c8n, family: 4 } as const;
    await app.reservations.add(SCOPE, 'default', { range, reason: 'router', owner: undefined, expires_at: undefined });
    app.pass(DAY_MS);
    assert.deepEqual(await found(app), []);
  });

  it('the consistency check reports a cluster node whose data has a different checksum, but not to a tenant', async () => {
    const { history } = new MemoryStore();
    const transactions = { now: () => 0, local: () => undefined } as never;
    const visibility = new Visibility(new AddressSpace());
    const replicas = () => ({ same: 1, different: 1 });
    const verification = new Verification({ transactions, visibility, history }, replicas);
    assert.deepEqual(await found({ verification }), ['replica_mismatch ']);
    const limited = await verification.run({ ...SCOPE, tenant: 'acme' });
    assert.deepEqual([limited.conflicts, limited.replicas], [[], undefined]);
  });
});
