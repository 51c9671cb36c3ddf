import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import request from 'supertest';
import { CLUSTER_ENDPOINTS, listEndpoints, NODE_ENDPOINTS } from '../../../src/api/endpoints.ts';
import { anonymous } from '../../../src/server/http/access.ts';
import { OVN_STATUS_PATH } from '../../../src/server/integration/ovn/api.ts';
import { Cluster } from '../../../src/features/cluster/members/cluster.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { NAMES, STATE } from '../../api/calls.ts';
import { createTestApp } from '../../support/app.ts';
import { FakeMembership, member, UNPROBED } from '../../support/fake-membership.ts';
import { cniBody } from '../../support/cni-body.ts';

const CNI_CONFIG = { cniVersion: '1.1.0', name: 'lan', ipam: { type: 'ippool' } };

async function start(t: TestContext) {
  const store = new MemoryStore();
  const barrier = t.mock.method(store, 'barrier');
  const membership = new FakeMembership([member('1')]);
  const cluster = new Cluster({ membership, node: '1', name: '100', ownsMembers: true, ...UNPROBED });
  const revisions = { revision: 1, health: () => store.health(), barrier: () => store.barrier() };
  const app = await createTestApp({
    cidr: '10.0.0.0/29',
    store,
    cluster,
    revisions,
    hasNetbox: true,
    identify: anonymous,
  });
  for (const event of STATE) app.reducers.apply(event);
  const barriersOf = async (call: request.Test) => {
    barrier.mock.resetCalls();
    await call;
    return barrier.mock.callCount();
  };
  return { api: request(app.handler), feed: app.feed, barriersOf };
}

describe('a node', () => {
  it('a node fetches the latest changes from the store once for each read, and never for a health probe or the metrics', async (t) => {
    const { api, barriersOf } = await start(t);
    const unusual: Record<string, number> = {};
    for (const { method, path } of listEndpoints({ ...NODE_ENDPOINTS, ...CLUSTER_ENDPOINTS })) {
      if (method !== 'get' || /\/(feed|activity)$/.test(path)) continue;
      const count = await barriersOf(api.get(path.replaceAll(/\{(\w+)\}/g, (_, name) => NAMES[name] ?? 'x')));
      if (count !== 1) unusual[path] = count;
    }
    assert.deepEqual(unusual, {
      '/api/v1/cluster/status': 0,
      '/api/v1/nodes': 0,
      '/metrics': 0,
      '/livez': 0,
      '/readyz': 0,
      '/healthz': 0,
      '/api/v1/health': 0,
      '/api/v1/openapi.json': 0,
      '/api/v1/openapi-hook.json': 0,
    });
  });

  it('a node fetches the latest changes from the store once for each read through the NetBox and CNI APIs', async (t) => {
    const { api, barriersOf } = await start(t);
    assert.equal(await barriersOf(api.get('/netbox/api/ipam/ip-addresses/').expect(200)), 1);
    assert.equal(await barriersOf(api.post('/cni/v2/CHECK').send(cniBody(CNI_CONFIG))), 1);
    assert.equal(await barriersOf(api.post('/cni/v2/STATUS').send(cniBody(CNI_CONFIG)).expect(200)), 0);
    assert.equal(await barriersOf(api.get(OVN_STATUS_PATH).expect(200)), 0);
  });

  for (const path of ['/api/v1/events', '/api/v1/activity']) {
    it(`a node opens the stream ${path} without first fetching the latest changes from the store`, async (t) => {
      const { api, feed, barriersOf } = await start(t);
      const endOnceOpen = ({ req }) => req.once('response', () => feed.close());
      const stream = api.get(path).accept('text/event-stream').buffer().on('request', endOnceOpen);
      assert.equal(await barriersOf(stream.expect(200)), 0);
    });
  }

  it('a node fetches the latest changes from the store before it tests a webhook or resends its events', async (t) => {
    const { api, barriersOf } = await start(t);
    for (const verb of ['test', 'resend']) {
      assert.equal(await barriersOf(api.post(`/api/v1/webhooks/new/${verb}`).expect(404)), 1);
    }
  });

  it('a node allocates without first fetching the latest changes from the store', async (t) => {
    const { api, barriersOf } = await start(t);
    assert.equal(await barriersOf(api.post('/api/v1/ip/allocate').send({ vm_id: 'new' }).expect(201)), 0);
  });
});
