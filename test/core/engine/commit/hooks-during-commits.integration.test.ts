import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import request from 'supertest';
import type { Steps } from '../../../../src/base/collections/steps.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { createTestApp } from '../../../support/app.ts';
import { settled } from '../../../support/manual-store.ts';
import { ipOf, isPending, requestOf, SCOPE } from '../../../support/service.ts';
import { EVERY_TURN, until } from '../../../support/until.ts';
import { cniBody } from '../../../support/cni-body.ts';

const MANY = 600;
const MAC = '52:54:00:00:00:01';

/** A service in memory. The host `hv1` serves the network `default`, and `hv2` serves `large`. */
async function start(t: TestContext) {
  const store = new MemoryStore();
  const app = await createTestApp({ store, cidr: '10.0.0.0/24', unique_mac: true });
  const api = request(app.handler);
  const added = await api.post('/api/v1/networks').send({ name: 'large', cidr: '10.1.0.0/20', unique_mac: true });
  const large = app.pool.network(added.body.id);
  for (const [host, network] of Object.entries({ hv1: 'default', hv2: 'large' })) {
    const bindings = [{ networks: [network] }];
    await app.hosts.report(
      SCOPE,
      { host },
      { bindings, problems: [], confirmed: [], kept: [], missing: [], recoveredFrom: undefined },
    );
  }
  let isStopped = true;
  t.after(() => (isStopped = false));
  /** Applies half of a commit in `large`. @returns a function that applies the rest */
  const applyHalf = async () => {
    function* stopping(steps: Steps): Steps {
      for (const cost of steps) {
        while (isStopped && large.count === MANY / 2) yield Infinity;
        yield cost;
      }
    }
    const add = store.backlog.add.bind(store.backlog);
    store.backlog.add = (steps) => add(stopping(steps));
    const requests = Array.from({ length: MANY }, (_, n) => requestOf(`vm-${n}`, { network: 'large' }));
    const allocated = app.allocations.allocateAll(SCOPE, requests);
    await until(() => large.count >= MANY / 2, EVERY_TURN);
    return () => {
      isStopped = false;
      return allocated;
    };
  };
  return { ...app, store, api, applyHalf };
}

describe('while half of a large commit is applied', () => {
  it('address requests from hooks, the API, agents, and CNI wait while a large commit is partly applied, and then succeed', async (t) => {
    const { api, applyHalf, pool } = await start(t);
    const applyRest = await applyHalf();
    const responses = Promise.all([
      api.post('/api/v1/ip/allocate').send({ vm_id: 'hook' }),
      api.put('/api/v1/vms/declared').send({ nics: [{ name: 'eth0', networks: ['default'] }] }),
      api.put('/api/v1/hosts/hv1/vms/guest').send({ reason: 'start', nics: [{ mac: MAC, networks: ['default'] }] }),
      api
        .post('/cni/v2/ADD')
        .set({ 'CNI-Host': 'node', 'CNI-ContainerID': 'c1', 'CNI-Ifname': 'eth0' })
        .send(cniBody({ cniVersion: '1.1.0', name: 'vms', ipam: { type: 'ippool', network: 'default' } })),
    ]);
    // A probe is answered meanwhile, which also gives the other requests the time to arrive.
    await api.get('/api/v1/health').expect(200);
    assert.equal(pool.network('default').count, 0);
    await applyRest();
    assert.ok((await responses).every(({ ok }) => ok));
    assert.equal(pool.network('default').count, 4);
  });

  it('while a large batch of allocations is being applied to a network, lookups in that network or in a nonexistent network wait', async (t) => {
    const { listing, vmDirectory, hostVms, applyHalf } = await start(t);
    const applyRest = await applyHalf();
    const owner = { vm_id: `vm-${MANY - 1}`, nic: '' };
    const last = listing.get(SCOPE, { network: 'large', owner });
    const unknown = assert.rejects(listing.get(SCOPE, { network: 'unknown', owner }), { code: 'network_not_found' });
    const all = [last, unknown, vmDirectory.get(SCOPE, { vmId: 'vm-0' }), hostVms.get(SCOPE, { host: 'hv2' }, 'web')];
    assert.ok(await isPending(Promise.race(all)));
    const ips = (await applyRest()).map(ipOf);
    await Promise.all(all);
    assert.equal(ipOf(await last), ips.at(-1));
  });

  it("an event subscriber's resume position is not refused if it points to a large batch of allocations that is still being applied", async (t) => {
    const { store, feed, applyHalf } = await start(t);
    const before = feed.position;
    const applyRest = await applyHalf();
    const resumeAfterEach = async () => {
      const sizes: number[] = [];
      for await (const { position, events } of store.history.after(before)) {
        await feed.reached(position);
        sizes.push(events.length);
      }
      return sizes;
    };
    const [sizes] = await Promise.all([resumeAfterEach(), settled().then(applyRest)]);
    assert.deepEqual(sizes, [MANY]);
  });
});
