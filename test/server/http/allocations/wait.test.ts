import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { describe, it } from 'node:test';
import request from 'supertest';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import { WAITS } from '../../../../src/server/http/wait.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite, type TypedResponse, V1 } from '../../../support/site.ts';

/** A network with one address, which the VM `first` has. */
async function start(more: object = {}) {
  const site = await startSite();
  await site.add('10.1.0.0/30', { name: 'small', gateway: 'first', ...more });
  const first = await site.give({ network: 'small', vm_id: 'first' });
  const begun = new EventEmitter<{ waits: [ServerResponse] }>();
  const server = createServer((incoming, response) => {
    response.once(WAITS, () => begun.emit('waits', response));
    void site.handler(incoming, response);
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const send = (path: string, body: object) =>
    request(server)
      .post(V1 + path)
      .send(body);
  const post = async (path: string, body: object): Promise<TypedResponse<NetworkAllocation>> => send(path, body);
  /** Resolves when the next request has found no address and begins to wait. */
  const nextWaiter = async () => ((await once(begun, 'waits')) as [ServerResponse])[0];
  const wait = (vm_id: string, seconds = 20, more: object = {}) =>
    post('/allocations', { network: 'small', vm_id, wait: seconds, ...more });
  /** Sends a request, and returns once it waits. */
  const waiting = async (vm_id: string, seconds?: number, more?: object) => {
    const response = wait(vm_id, seconds, more);
    await nextWaiter();
    return { response };
  };
  const release = ({ id }: Pick<NetworkAllocation, 'id'>) => site.post(`/allocations/${id}/release`);
  return { ...site, first, send, post, nextWaiter, wait, waiting, release };
}

describe('an allocation that waits', () => {
  it('requests that wait for an address in a full network get released addresses in order of arrival', async () => {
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

  it("an allocation request that is waiting for a free address succeeds when a cool-down ends or the network's quota is raised", async () => {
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

  it('an allocation request that selects networks by site can wait until an address is released in a matching network', async () => {
    const { first, waiting, wait, release } = await start({ site: 'ams1' });
    const select = { network: undefined, select: { site: 'ams1' } };
    const a = await waiting('a', 20, select);
    assert.equal((await wait('first', 20, select)).status, 200);
    await release(first);
    assert.equal((await a.response).status, 201);
  });

  it('POST /ip/allocate with the wait option waits in a full network until an address is released or the time runs out', async () => {
    const { post, first, nextWaiter, waiting, release, feed } = await start();
    const body = { vm_id: 'hook', wait: 20 };
    const hook = post('/ip/allocate', { ...body, network: 'small' });
    await nextWaiter();
    const late = await waiting('late');
    await release(first);
    assert.deepEqual([(await hook).status, (await hook).body.ip], [201, first.ip]);
    const both = await post('/ip/allocate', { vm_id: 'both', wait: 1, networks: ['default', 'small'] });
    assertError(both, 503, 'pool_exhausted');
    assertError(await post('/ip/allocate', { ...body, wait: 26 }), 400, 'invalid_request', 'wait');
    feed.close();
    await late.response;
  });

  it('a request that waits for a free address gets 503 pool_exhausted when its time runs out or the node stops', async () => {
    const { waiting, wait, feed } = await start();
    assertError(await wait('a', 1), 503, 'pool_exhausted');
    const b = await waiting('b');
    feed.close();
    assertError(await b.response, 503, 'pool_exhausted');
    assertError(await wait('a', 26), 400, 'invalid_request', 'wait');
  });

  it('a request that waits for a free address leaves the queue when its client disconnects, so the next request gets the address', async () => {
    const { first, release, send, nextWaiter, wait } = await start();
    const client = send('/allocations', { network: 'small', vm_id: 'gone', wait: 20 });
    client.end(() => undefined);
    const closed = once(await nextWaiter(), 'close');
    client.abort();
    await closed;
    await release(first);
    // Requests that wait are served first, so this one finds the address only if the other has left the queue.
    const next = await wait('next', 1);
    assert.deepEqual([next.status, next.body.ip], [201, first.ip]);
  });
});
