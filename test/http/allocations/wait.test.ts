import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it } from 'node:test';
import type { NetworkAllocation } from '../../../src/api/schemas/allocations.ts';
import { assertError } from '../../support/error-response.ts';
import { startSite } from '../../support/site.ts';

/** A network with one address, which the VM `first` has. */
async function start(more: object = {}) {
  const site = await startSite();
  await site.add('10.1.0.0/30', { name: 'small', gateway: 'first', ...more });
  const first = await site.give({ network: 'small', vm_id: 'first' });
  const wait = (vm_id: string, seconds = 20, more: object = {}) =>
    site.post('/allocations', { network: 'small', vm_id, wait: seconds, ...more });
  /** Begins to wait, and returns once the request has arrived and found nothing. */
  const waiting = async (vm_id: string, seconds?: number, more?: object) => {
    const response = wait(vm_id, seconds, more);
    await new Promise((resolve) => setTimeout(resolve, 50));
    return { response };
  };
  const release = ({ id }: Pick<NetworkAllocation, 'id'>) => site.post(`/allocations/${id}/release`);
  return { ...site, first, wait, waiting, release };
}

describe('an allocation that waits', () => {
  it('gets the address that is released, in the order of the requests, whatever text names the network', async () => {
    const { first, waiting, wait, release } = await start();
    const a = await waiting('a');
    const b = await waiting('b', 20, { network: '10.1.0.0/30' });
    const [, late] = await Promise.all([release(first), wait('c', 1)]);
    const given = await a.response;
    assert.deepEqual([given.status, given.body.ip], [201, first.ip]);
    assertError(late, 503, 'pool_exhausted');
    await release(given.body);
    assert.equal((await b.response).body.vm_id, 'b');
  });

  it('gets one whose cool-down ends, or whose quota has room again', async () => {
    const { first, waiting, release, patch, pass } = await start({ cooldown_seconds: 60 });
    const a = await waiting('a');
    await release(first);
    pass(61_000);
    const given = await a.response;
    assert.deepEqual([given.status, given.body.ip], [201, first.ip]);
    await patch('/networks/small', { cidr: '10.1.0.0/29', max_addresses: 1 });
    const b = await waiting('b');
    await patch('/networks/small', { max_addresses: 2 });
    assert.equal((await b.response).status, 201);
  });

  it('gets one of the networks that it selects, and waits for none if its VM has one', async () => {
    const { first, waiting, wait, release } = await start({ site: 'ams1' });
    const select = { network: undefined, select: { site: 'ams1' } };
    const a = await waiting('a', 20, select);
    assert.equal((await wait('first', 20, select)).status, 200);
    await release(first);
    assert.equal((await a.response).status, 201);
  });

  it('waits in the call of the Rust ippool, too, for one network or several', async () => {
    const { post, first, waiting, release } = await start();
    const body = { vm_id: 'hook', wait: 20 };
    const hook = post('/ip/allocate', { ...body, network: 'small' });
    await waiting('late');
    await release(first);
    assert.deepEqual([(await hook).status, (await hook).body.ip], [201, first.ip]);
    const both = await post('/ip/allocate', { vm_id: 'both', wait: 1, networks: ['default', 'small'] });
    assertError(both, 503, 'pool_exhausted');
    assertError(await post('/ip/allocate', { ...body, wait: 26 }), 400, 'invalid_request', 'wait');
  });

  it('ends with the reason, after its time or when the node stops', async () => {
    const { waiting, wait, feed } = await start();
    assertError(await wait('a', 1), 503, 'pool_exhausted');
    const b = await waiting('b');
    feed.close();
    assertError(await b.response, 503, 'pool_exhausted');
    assertError(await wait('a', 26), 400, 'invalid_request', 'wait');
  });

  it('gets nothing after its client has disconnected', async (t) => {
    const { first, release, ips, handler } = await start();
    const server = createServer((incoming, response) => void handler(incoming, response)).listen(0, '127.0.0.1');
    t.after(() => server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const client = request({ port, path: '/api/v1/allocations', method: 'POST' });
    client.setHeader('Content-Type', 'application/json').end('{"network":"small","vm_id":"gone","wait":20}');
    await new Promise((resolve) => setTimeout(resolve, 100));
    const hangUp = once(client, 'error');
    client.destroy();
    await hangUp;
    await new Promise((resolve) => setTimeout(resolve, 50));
    await release(first);
    await new Promise((resolve) => setTimeout(resolve, 100));
    assert.deepEqual(await ips('?network=small'), []);
  });
});
