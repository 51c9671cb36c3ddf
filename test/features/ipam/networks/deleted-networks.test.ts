import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { Transactions } from '../../../../src/core/engine/commit/transactions.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { createTestApp } from '../../../support/app.ts';
import { requestOf, SCOPE } from '../../../support/service.ts';
import { startSite } from '../../../support/site.ts';

describe('deleted.restore', () => {
  it("restoring a deleted network and a concurrent allocation in another network cannot together exceed the tenant's quota", async (t) => {
    const store = new MemoryStore();
    const { networks, allocations, tokens, deleted, pool } = await createTestApp({ store, keepDeletedMs: 60_000 });
    await tokens.setTenant(SCOPE, { name: 'acme', vrfs: ['blue'], networks: [], addresses: 1 });
    for (const [id, cidr] of Object.entries({ old: '10.1.0.0/24', other: '10.2.0.0/24' })) {
      await networks.add(SCOPE, { cidr: parseCidr(cidr) ?? assert.fail(), vrf: 'blue' }, id);
    }
    await allocations.allocate(SCOPE, requestOf('restored', { network: 'old' }));
    await networks.update(SCOPE, 'old', { drain: true });
    await networks.remove(SCOPE, 'old', true);

    let hook: Promise<unknown> | undefined;
    t.mock.method(store, 'commit', (events) => {
      if (events[0].type === 'network_added') {
        hook = allocations.allocate(SCOPE, requestOf('new', { network: 'other' })).catch(({ code }) => code);
      }
      return MemoryStore.prototype.commit.call(store, events);
    });
    await deleted.restore(SCOPE, 'old');
    const outcome = await hook;
    assert.equal(pool.amountIn('blue').addresses, 1n);
    assert.equal(outcome, 'quota_exceeded');
  });
});

describe('a restore that takes several commits', () => {
  /** A tenant with a quota of three addresses, all of which were in the deleted network `old`. A commit restores two. */
  async function start(t: TestContext) {
    const site = await startSite({ atOnce: 2 });
    const { networks, allocations, tokens } = site;
    await tokens.setTenant(SCOPE, { name: 'acme', vrfs: ['blue'], networks: [], addresses: 3 });
    for (const [id, cidr] of Object.entries({ old: '10.1.0.0/24', other: '10.2.0.0/24' })) {
      await networks.add(SCOPE, { cidr: parseCidr(cidr) ?? assert.fail(), vrf: 'blue' }, id);
    }
    for (const vm of ['a', 'b', 'c']) await allocations.allocate(SCOPE, requestOf(vm, { network: 'old' }));
    await networks.update(SCOPE, 'old', { drain: true });
    await networks.remove(SCOPE, 'old', true);
    const afterFirstCommit = (change: () => Promise<unknown>) => {
      const { mock } = t.mock.method(Transactions.prototype, 'commitExclusive');
      mock.mockImplementationOnce(async function (...args) {
        mock.restore();
        const result = await this.commitExclusive(...args);
        await change();
        return result;
      });
    };
    const allocateElsewhere = () => allocations.allocate(SCOPE, requestOf('new', { network: 'other' }));
    return { ...site, afterFirstCommit, allocateElsewhere, restore: () => site.post('/networks/old/restore') };
  }

  it('restoring a deleted network that needs several commits changes nothing if its last addresses would exceed a quota', async (t) => {
    const { pool, allocateElsewhere, restore } = await start(t);
    await allocateElsewhere();
    assert.deepEqual([(await restore()).body.code, pool.find('old')?.count], ['quota_exceeded', undefined]);
  });

  it('restoring a deleted network is reported as incomplete if the quota fills up midway, and can be continued', async (t) => {
    const { pool, tokens, afterFirstCommit, allocateElsewhere, restore } = await start(t);
    afterFirstCommit(allocateElsewhere);
    const { code, error, details } = (await restore()).body;
    assert.deepEqual([code, details.is_incomplete, pool.find('old')?.count], ['quota_exceeded', true, 2]);
    assert.match(error, /^Network old is restored, but .* The tenant acme has 3 of at most 3/);
    await tokens.setTenant(SCOPE, { name: 'acme', vrfs: ['blue'], networks: [], addresses: 4 });
    assert.deepEqual([(await restore()).status, pool.find('old')?.count], [200, 3]);
  });

  it('restoring a deleted network gives each VM one address, even if an earlier, interrupted deletion had released another address of the VM', async (t) => {
    const { networks, allocations, pool, afterFirstCommit, restore } = await start(t);
    await restore();
    afterFirstCommit(() => networks.update(SCOPE, 'old', { drain: false }));
    await assert.rejects(networks.remove(SCOPE, 'old', true), { code: 'network_in_use' });
    for (const vm of ['a', 'b', 'c']) await allocations.allocate(SCOPE, requestOf(vm, { network: 'old' }));
    await networks.update(SCOPE, 'old', { drain: true });
    await networks.remove(SCOPE, 'old', true);
    assert.deepEqual([(await restore()).status, pool.find('old')?.count], [200, 3]);
  });

  type Site = Awaited<ReturnType<typeof start>>;
  const INTERRUPTIONS: Record<string, (site: Site) => Promise<{ status: number; text: string }>> = {
    'is merged into another': async ({ networks, post }) => {
      await networks.add(SCOPE, { cidr: parseCidr('10.1.1.0/24') ?? assert.fail(), vrf: 'blue' }, 'next');
      await networks.update(SCOPE, 'next', { drain: true });
      return post('/networks/next/merge', { prefix_length: 23 });
    },
    'gives one of the addresses to another VM': async ({ networks, post }) => {
      await networks.update(SCOPE, 'old', { drain: false });
      return post('/allocations', { network: 'old', vm_id: 'new', ip: '10.1.0.1' });
    },
  };
  for (const [name, interrupt] of Object.entries(INTERRUPTIONS)) {
    it(`restoring a deleted network says which allocations are lost if the network ${name} during the restore`, async (t) => {
      const site = await start(t);
      site.afterFirstCommit(async () => {
        const { status, text } = await interrupt(site);
        assert.ok(status < 300, text);
      });
      const { status, body } = await site.restore();
      assert.deepEqual([status, body.details.is_incomplete, body.details.lost], [409, true, 1]);
      assert.match(body.error, /such as 10\.1\.0\.1\. .* ippool list --all --cidr 10\.1\.0\.0\/24 --vrf blue,/);
      const listed = (await site.get('/allocations?all=true&cidr=10.1.0.0/24&vrf=blue')).body;
      assert.equal(listed.find(({ vm_id }) => vm_id === 'a').status, 'released');
    });
  }

  it('restoring a deleted network is reported as incomplete if a concurrent split moves one of its addresses to another network', async (t) => {
    const { networks, allocations, tokens, post, afterFirstCommit, restore } = await start(t);
    await restore();
    await tokens.setTenant(SCOPE, { name: 'acme', vrfs: ['blue'], networks: [], addresses: 6 });
    await networks.update(SCOPE, 'old', { drain: false });
    for (const ip of ['10.1.0.201', '10.1.0.202', '10.1.0.203']) {
      await allocations.allocate(SCOPE, requestOf(`vm-${ip}`, { network: 'old', ip }));
    }
    await networks.update(SCOPE, 'old', { drain: true });
    await networks.remove(SCOPE, 'old', true);
    afterFirstCommit(() => post('/networks/old/split', { prefix_length: 25 }));
    assert.deepEqual((await restore()).body.details, { network: 'old', lost: 1, is_incomplete: true });
  });

  it('restoring a deleted network succeeds even if another request deletes the network again during the restore', async (t) => {
    const { networks, afterFirstCommit, restore } = await start(t);
    afterFirstCommit(() => networks.remove(SCOPE, 'old', true));
    const { status, body } = await restore();
    assert.deepEqual([status, body.id], [200, 'old']);
  });
});
