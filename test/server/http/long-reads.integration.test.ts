import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import request from 'supertest';
import { Network } from '../../../src/core/pool/network/network.ts';
import { createTestApp, NOW, type TestApp } from '../../support/app.ts';

const NETWORKS = 4000;
/** The most networks that a read may look into in one turn of the event loop. */
const MOST = 2500;
const ORIGIN = { at: NOW - 100 * 86_400_000, actor: 'test', request_id: 'r' };

const READS = [
  '/networks',
  '/networks?label=none',
  '/networks?tree=true&sort=name',
  '/networks?tree=true&sort=name&limit=4000',
  '/allocations?vm_id=none',
  '/allocations?label=none',
  '/allocations?tier=none',
  '/vms?host=none',
  '/vms?name=none',
  '/vms/vm-3999/why',
  '/search?q=none',
  '/search?q=vm-3999',
  '/audit?tier=none',
  '/history?vm_id=none',
  '/summary',
  '/summary/forecast',
  '/usage?by=vrf',
  '/report',
  '/report?within=11.0.0.0/8',
  '/check',
  '/check?network=all',
  '/recommendations',
  '/verify',
  '/export',
  '/export?vrf=default',
  '/backup',
];

/** Runs some work. @returns the most networks whose shape or contents were read in one turn */
async function mostInOneTurn(t, work: () => Promise<unknown>): Promise<number> {
  const seen = new Set<Network>();
  let most = 0;
  for (const name of ['cidr', 'settings', 'count', 'allocated', 'reservations']) {
    const original = Object.getOwnPropertyDescriptor(Network.prototype, name)!;
    // A mock would record millions of calls.
    Object.defineProperty(Network.prototype, name, {
      get(this: Network): unknown {
        most = Math.max(most, seen.add(this).size);
        return original.get!.call(this);
      },
    });
    t.after(() => Object.defineProperty(Network.prototype, name, original));
  }
  let turn = setImmediate(function next() {
    seen.clear();
    turn = setImmediate(next);
  });
  await Promise.resolve(work()).finally(() => clearImmediate(turn));
  return most;
}

describe('a read of a large site', () => {
  let app: TestApp;
  before(async () => {
    app = await createTestApp();
    app.pool.apply({ type: 'container_added', network: 'all', cidr: '10.0.0.0/8', ...ORIGIN });
    for (let n = 0; n < NETWORKS; n++) {
      const network = `n${n}`;
      const prefix = `10.${n >> 8}.${n % 256}`;
      const settings = { excluded: [], strategy: 'lowest' } as const;
      app.pool.apply({ type: 'network_added', network, cidr: `${prefix}.0/24`, ...settings, ...ORIGIN });
      const lease = { vm_id: `vm-${n}`, nic: '', expires_at: NOW + 86_400_000 };
      app.pool.apply({ type: 'ip_allocated', network, ip: `${prefix}.2`, ...lease, ...ORIGIN });
    }
    app.pool.timed.at(NOW); // as the first sweep does
  });

  for (const path of READS) {
    it(`GET ${path} yields to the event loop while it reads a large number of networks`, async (t) => {
      const most = await mostInOneTurn(t, () => request(app.handler).get(`/api/v1${path}`).expect(200));
      assert.ok(most <= MOST, `${most} networks`);
    });
  }
});
