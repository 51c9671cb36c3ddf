import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RepeatedHashes } from '../../../../src/base/collections/repeated-hashes.ts';
import { finish } from '../../../../src/base/collections/steps.ts';
import { NameHashes } from '../../../../src/features/checks/name-hashes.ts';
import { Surveys } from '../../../../src/features/checks/survey.ts';
import type { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { createTestApp, NOW } from '../../../support/app.ts';
import { ELSEWHERE, SCOPE } from '../../../support/service.ts';

const SETTINGS = { excluded: [], strategy: 'round-robin', at: NOW } as const;

/** Adds networks of one part each. */
function addNetworks(pool: AddressSpace, networks: number, allocations: number): void {
  for (let index = 0; index < networks; index++) {
    const network = `n${index}`;
    const prefix = `10.${index >> 8}.${index & 255}`;
    pool.apply({ type: 'network_added', ...ELSEWHERE, ...SETTINGS, network, cidr: `${prefix}.0/24` });
    for (let n = 1; n <= allocations; n++) {
      const name = `vm-${index}-${n}`;
      pool.apply({ type: 'ip_allocated', ...ELSEWHERE, network, ip: `${prefix}.${n}`, vm_id: name, hostname: name });
    }
  }
}

describe('what a check costs', () => {
  it("a VM's own two addresses are no repeated name, so they take no room from a name that two VMs share", async () => {
    const { pool } = await createTestApp({ cidr: '192.168.0.0/24' });
    addNetworks(pool, 1, 100);
    for (let n = 1; n <= 100; n++) {
      const names = { vm_id: `${n === 70 ? 'VM' : 'vm'}-0-${n}`, hostname: `vm-0-${n}` };
      pool.apply({ type: 'ip_allocated', ...ELSEWHERE, network: 'default', ip: `192.168.0.${n + 1}`, ...names });
    }

    const hashes = new NameHashes(1);
    const parts = [...pool.networks].flatMap((network) => finish(new Surveys(hashes).partsOf(network)));
    const found = [...hashes.repeated(parts, '', 0)].flatMap((step) => (typeof step === 'number' ? [] : step[1].vm_id));
    assert.deepEqual(found, ['VM-0-70', 'vm-0-70']);
  });

  it('status, why, and check find a shared name behind 100,000 VMs with two addresses each', async () => {
    const { pool, checks, chains } = await createTestApp({ cidr: '192.168.0.0/24' });
    const added = { type: 'network_added', ...ELSEWHERE, excluded: [], meta: { domain: 'vm.test' } } as const;
    for (const [network, prefix] of [
      ['a', 10],
      ['b', 11],
    ] as const) {
      pool.apply({ ...added, network, cidr: `${prefix}.0.0.0/8`, strategy: 'lowest' });
      for (let n = 2; n <= 100_003; n++) {
        const ip = `${prefix}.${n >> 16}.${(n >> 8) & 255}.${n & 255}`;
        const hostname = `vm${Math.min(n, 100_002)}`;
        pool.apply({ type: 'ip_allocated', ...ELSEWHERE, network, ip, vm_id: `id${n}`, hostname });
      }
    }

    const { findings } = await checks.run(SCOPE, {});
    const problems = await chains.problems(SCOPE);
    const { links } = await chains.follow(SCOPE, { vmId: 'id100003' });
    assert.deepEqual(
      {
        check: findings.filter(({ rule }) => rule === 'duplicate_name').length,
        status: problems.map(({ code, vmIds }) => `${code} ${vmIds.join()}`),
        why: links.some(({ kind }) => kind === 'duplicate_name'),
      },
      { check: 1, status: ['duplicate_name id100002,id100003'], why: true },
    );
  });

  it('the health check keeps no cache for finding duplicate names if all networks are small', async (t) => {
    const { checks, pool } = await createTestApp({ cidr: '192.168.0.0/24' });
    addNetworks(pool, 300, 1);
    const { mock } = t.mock.method(RepeatedHashes.prototype, 'find');
    await checks.run(SCOPE, {});
    await checks.run(SCOPE, {});
    assert.equal(new Set(mock.calls.map((call) => call.this)).size, 2);
  });

  it('the health check keeps its cache for finding duplicate names on a large site, and drops the cache when the site shrinks', async (t) => {
    const { checks, pool } = await createTestApp({ cidr: '192.168.0.0/24' });
    addNetworks(pool, 256, 64);
    const { mock } = t.mock.method(RepeatedHashes.prototype, 'find');
    await checks.run(SCOPE, {});
    await checks.run(SCOPE, {});
    const network = pool.network('n0');
    for (const allocation of network.allocations()) network.remove(allocation);
    pool.apply({ type: 'network_removed', ...ELSEWHERE, network: network.id, cidr: network.cidrText });
    await checks.run(SCOPE, {});
    addNetworks(pool, 1, 64);
    await checks.run(SCOPE, {});
    const searches = mock.calls.map((call) => call.this);
    assert.deepEqual([searches[1] === searches[0], searches[3] === searches[0]], [true, false]);
  });

  it('the health check pauses for other requests after every few hundred allocations, even in a sparsely used /8', async () => {
    const { checks, pool } = await createTestApp({ cidr: '10.0.0.0/8' });
    for (let n = 0; n < 2000; n++) {
      pool.apply({ type: 'ip_allocated', ...ELSEWHERE, ip: `10.${n >> 6}.${4 * (n & 63)}.5`, vm_id: `vm-${n}` });
    }
    let turns = 0;
    let next = setImmediate(function count() {
      turns++;
      next = setImmediate(count);
    });
    await checks.run(SCOPE, {});
    clearImmediate(next);
    assert.ok(turns >= 2000 / 300, `${turns} turns`);
  });
});
