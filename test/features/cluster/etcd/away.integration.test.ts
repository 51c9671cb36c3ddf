import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { EtcdClient } from '../../../../src/features/cluster/etcd/client.ts';
import { EngineError } from '../../../../src/features/cluster/log/engine.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { Proxy } from './proxy.ts';
import { Site } from './site.ts';

// About 7 s.
describe('an etcd that does not respond', { skip: missingEtcd() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.start();
  });
  after(() => site.stop());

  it('a history search fails with store_unavailable if etcd does not respond', async (t) => {
    const proxy = await Proxy.start(t, site.etcd.endpoints[0]!);
    const store = site.store(t, { endpoints: [proxy.url] });
    await store.open(() => undefined);
    proxy.deafen();
    await assert.rejects(store.history.search({})[Symbol.asyncIterator]().next(), { code: 'store_unavailable' });
    proxy.cut();
  });

  it('an etcd lease is renewed through the next member if one member does not respond', async (t) => {
    const proxy = await Proxy.start(t, site.etcd.endpoints[0]!);
    // The two calls that must succeed also open their connections within this time.
    const client = new EtcdClient({ endpoints: [proxy.url, site.etcd.endpoints[0]!], timeoutMs: 5000, now: Date.now });
    t.after(() => client.close());
    const { ID } = await client.grantLease(60);
    proxy.deafen();
    await assert.rejects(client.keepLease(ID), EngineError);
    assert.equal(await client.keepLease(ID), 60);
  });
});
