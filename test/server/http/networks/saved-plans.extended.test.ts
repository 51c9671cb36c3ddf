import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { AuditEntry } from '../../../../src/api/schemas/history.ts';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import type { SavedPlan, ListedPlan } from '../../../../src/api/schemas/plans.ts';
import { MAX_PLANS } from '../../../../src/features/ipam/plan/plan-table.ts';
import { anonymous } from '../../../../src/server/http/access.ts';
import type { Scope } from '../../../../src/core/engine/scope/scope.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { assertError } from '../../../support/error-response.ts';
import { SCOPE } from '../../../support/service.ts';
import { startSite } from '../../../support/site.ts';

async function start(options: Parameters<typeof startSite>[0] = {}) {
  const site = await startSite({ cidr: '172.16.0.0/24', ...options });
  await site.add('10.0.0.0/16', { kind: 'container', name: 'site' });
  const keep = async (requirements: object[], more: object = {}) => {
    const response = await site.post<SavedPlan>('/plans?save=true', { container: 'site', requirements, ...more });
    assert.equal(response.status, 201, response.text);
    return response.body;
  };
  /** The CIDRs of the networks in the container. */
  const networks = async () => {
    const { body } = await site.get<Network[]>('/networks/site/children');
    return body.map(({ cidr }) => cidr);
  };
  return { ...site, keep, networks };
}

describe('a plan that is kept', () => {
  it('applying a saved subnet plan adds exactly the planned networks in one audited request, and applying it again adds nothing', async () => {
    const { keep, networks, post, get } = await start();
    const plan = await keep([
      { name: 'web', min_hosts: 100 },
      { name: 'db', prefix_length: 28, gateway: 'first' },
    ]);
    assert.deepEqual(await networks(), []);
    const { body } = await post<SavedPlan>(`/plans/${plan.id}/apply`);
    assert.equal(body.status, 'applied');
    assert.deepEqual(body.blocks, plan.blocks);
    assert.deepEqual(await networks(), ['10.0.0.0/25', '10.0.0.128/28']);
    const db = await get<Network>('/networks/db');
    assert.deepEqual([db.body.id, db.body.gateway], [plan.blocks[1]?.id, '10.0.0.129']);
    assert.equal((await post(`/plans/${plan.id}/apply`)).status, 200);
    assert.equal((await networks()).length, 2);
    const audit = (await get<AuditEntry[]>('/audit?details=object&limit=4')).body;
    const actions = audit.map(({ action, resource }) => `${action} ${resource}`);
    assert.deepEqual(actions, [
      `plan_applied ${plan.id}`,
      'network_added 10.0.0.128/28',
      'network_added 10.0.0.0/25',
      `plan_set ${plan.id}`,
    ]);
    assert.equal(new Set(audit.slice(0, 3).map(({ request_id }) => request_id)).size, 1);
    assert.ok(!('blocks' in (audit[3]?.details ?? {})));
  });

  it('applying a saved subnet plan is refused if its prefixes have since been taken, and succeeds after the plan is recomputed', async () => {
    const { keep, networks, post, add, remove } = await start();
    const first = await keep([{ min_hosts: 100, count: 2 }]);
    const second = await keep([{ prefix_length: 25, count: 3 }]);
    await add('10.0.200.0/24');
    assert.equal((await post(`/plans/${first.id}/apply`)).status, 200);
    assertError(await post(`/plans/${second.id}/apply`), 409, 'plan_outdated');
    assert.deepEqual(await networks(), ['10.0.0.0/25', '10.0.0.128/25', '10.0.200.0/24']);
    assertError(await post(`/plans/${first.id}/rebase`), 409, 'plan_outdated');
    assert.equal((await post(`/plans/${second.id}/rebase`)).status, 200);
    assert.equal((await post(`/plans/${second.id}/apply`)).status, 200);
    assert.equal((await networks()).length, 6);
    const third = await keep([{ prefix_length: 25 }]);
    assert.equal((await remove('/networks/site')).status, 204);
    assertError(await post(`/plans/${third.id}/apply`), 409, 'plan_outdated');
  });

  it('a saved plan cannot be recomputed while it is being applied', async (t) => {
    const store = new MemoryStore();
    const { keep, plans } = await start({ store });
    const { id } = await keep([{ prefix_length: 24 }]);
    const commit = store.commit.bind(store);
    const slowCommit: typeof commit = (events) => setImmediate().then(() => commit(events));
    t.mock.method(store, 'commit', slowCommit);
    const applied = plans.apply(SCOPE, id);
    await setImmediate();
    const rebased = plans.rebase(SCOPE, id, (request) => ({
      request,
      container: 'site',
      strategy: 'size',
      wanted: [],
    }));
    await assert.rejects(rebased, { code: 'plan_outdated' });
    assert.deepEqual(await plans.get(SCOPE, id), (await applied).result);
  });

  it('applying a saved subnet plan creates its top container, the containers for its regions, and the networks inside them', async () => {
    const { keep, post, get } = await start();
    const blueprint = [{ region: ['eu', 'us'] }];
    const plan = await keep([{ name: 'web', min_hosts: 100 }], { container: '10.64.0.0/12', name: 'corp', blueprint });
    assert.equal((await post(`/plans/${plan.id}/apply`)).status, 200);
    const tree = (await get<(Network & { depth: number })[]>('/networks?tree=true')).body;
    const shown = tree.filter(({ cidr }) => cidr.startsWith('10.64.')).map(({ name, depth }) => `${depth} ${name}`);
    assert.deepEqual(shown, ['0 corp', '1 eu', '2 eu-web', '1 us', '2 us-web']);
    assert.equal((await get<Network>('/networks/us-web')).body.region, 'us');
  });

  it('applying a saved subnet plan is refused if a container with the status "blocked" now covers the planned prefixes', async () => {
    const { keep, post, add } = await start();
    const { id } = await keep([{ prefix_length: 24 }], { container: '10.64.0.0/16' });
    await add('10.64.0.0/12', { kind: 'container', status: 'blocked' });
    assertError(await post(`/plans/${id}/apply`), 409, 'plan_outdated');
  });

  it('a saved subnet plan appears in GET /plans, and gets 404 after it is deleted', async () => {
    const { keep, get, remove } = await start();
    const { id } = await keep([{ min_hosts: 5 }], { name: 'small', description: 'For the lab' });
    const { body } = await get<ListedPlan[]>('/plans');
    assert.deepEqual(
      body.map((plan) => [plan.id, plan.name, plan.description, plan.status, plan.block_count]),
      [[id, 'small', 'For the lab', 'open', 1]],
    );
    assert.equal((await remove(`/plans/${id}`)).status, 204);
    assertError(await get(`/plans/${id}`), 404, 'plan_not_found');
  });

  it('a saved plan is available only to callers that may add networks to its VRF', async () => {
    let scope: Partial<Scope> = {};
    const { keep, post, get } = await start({
      identify: (request, id) => ({ ...anonymous(request, id), ...scope }),
    });
    const { id } = await keep([{ min_hosts: 5 }]);
    assert.equal((await post('/tenants', { name: 'acme', vrfs: ['green'] })).status, 200);
    scope = { tenant: 'acme' };
    assert.deepEqual((await get('/plans')).body, []);
    for (const response of [await get(`/plans/${id}`), await post(`/plans/${id}/apply`)]) {
      assertError(response, 404, 'plan_not_found');
    }
    const own = await keep([{ min_hosts: 5 }], { container: '10.0.0.0/16', vrf: 'green' });
    assert.equal((await post(`/plans/${own.id}/apply`)).status, 200);
  });

  it("a subnet plan that was saved before its VRF was assigned to a tenant is hidden from the tenant, and does not use the tenant's quota", async () => {
    let scope: Partial<Scope> = {};
    const { keep, post, get, pass } = await start({
      identify: (request, id) => ({ ...anonymous(request, id), ...scope }),
    });
    const inGreen = { container: '10.0.0.0/16', vrf: 'green' };
    const { id } = await keep([{ min_hosts: 5 }], inGreen);
    pass(1000);
    assert.equal((await post('/tenants', { name: 'acme', vrfs: ['green'] })).status, 200);
    assert.equal((await post(`/plans/${id}/rebase`)).status, 200);
    scope = { tenant: 'acme' };
    assert.deepEqual((await get('/plans')).body, []);
    for (let count = 0; count < MAX_PLANS; count++) await keep([{ min_hosts: 5 }], inGreen);
    assertError(
      await post('/plans?save=true', { ...inGreen, requirements: [{ min_hosts: 5 }] }),
      409,
      'quota_exceeded',
    );
    scope = {};
    await keep([{ min_hosts: 5 }]);
  });

  it('a saved plan is applied without failing concurrent allocations and releases of addresses', async () => {
    const { keep, post, api, networks } = await start();
    const plan = await keep([{ prefix_length: 28, count: 1000 }]);
    let isApplied = false;
    let changes = 0;
    const change = async (vm: string) => {
      while (!isApplied || changes < 100) {
        const given = await post('/ip/allocate', { vm_id: vm });
        assert.equal(given.status, 201, given.text);
        assert.equal((await api.delete(`/api/v1/ip/release/${vm}`)).status, 200);
        changes += 2;
      }
    };
    const others = Array.from({ length: 8 }, (_, nth) => change(`vm-${nth}`));
    const { status, text } = await post(`/plans/${plan.id}/apply`);
    isApplied = true;
    assert.equal(status, 200, text);
    await Promise.all(others);
    assert.equal((await networks()).length, 1000);
  });
});

describe('the list of plans', () => {
  it('GET /plans can be filtered by the region, tier, or prefix of the planned networks', async () => {
    const { keep, get } = await start();
    const eu = { purpose: 'vms', cidr: '10.0.1.0/24', region: 'eu', tier: 'prd' };
    const us = { purpose: 'storage', cidr: '10.0.2.0/24', region: 'us' };
    await keep([eu, us], { name: 'both' });
    await keep([us], { name: 'one' });
    for (const [query, names] of Object.entries({
      'region=eu,asia': ['both'],
      'containing=10.0.2.9': ['both', 'one'],
      'containing=10.0.1.9': ['both'],
      'within=10.0.0.0/23&tier=prd': ['both'],
      'region=us&tier=prd': [],
    })) {
      const { body } = await get<ListedPlan[]>(`/plans?${query}`);
      assert.deepEqual(
        body.map(({ name }) => name),
        names,
        query,
      );
    }
  });
});
