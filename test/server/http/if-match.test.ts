import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../src/api/schemas/networks.ts';
import type { Reservation } from '../../../src/api/schemas/reservations.ts';
import { snapshotOf } from '../../../src/core/pool/snapshot/snapshot.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { type Deliver, Delivery } from '../../../src/core/store/delivered.ts';
import { assertError } from '../../support/error-response.ts';
import { startSite } from '../../support/site.ts';

const DEFAULT = '/api/v1/networks/default';

async function start() {
  const site = await startSite();
  const { api, pass } = site;
  const etag = async (path = DEFAULT) => (await api.get(path).expect(200)).get('ETag') ?? assert.fail('no ETag');
  /** Changes the description a second later. */
  const describeAs = (description: string, match?: string) => {
    pass(1000);
    const call = api.patch(DEFAULT).send({ description });
    return match === undefined ? call : call.set('If-Match', match);
  };
  const reserve = async () => {
    const added = await site.post<Reservation>('/networks/default/reservations', { range: '172.16.0.9', reason: 'a' });
    return { added, path: `${DEFAULT}/reservations/${added.body.id}` };
  };
  return { ...site, etag, describeAs, reserve };
}

describe('an ETag', () => {
  it('a network or reservation has the same strong ETag in the response to a change and in a later read', async () => {
    const { api, post, etag, describeAs, reserve } = await start();
    const added = await post<Network>('/networks', { cidr: '10.0.0.0/24' });
    assert.match(added.get('ETag') ?? '', /^"[0-9a-f]{32}"$/);
    assert.equal(await etag(`/api/v1/networks/${added.body.id}`), added.get('ETag'));
    assert.equal((await describeAs('a').expect(200)).get('ETag'), await etag());
    assert.equal((await api.head(DEFAULT)).get('ETag'), await etag());
    const reservation = await reserve();
    assert.equal(await etag(reservation.path), reservation.added.get('ETag'));
    assert.deepEqual((await api.get(reservation.path)).body, reservation.added.body);
  });

  it("a network's ETag changes whenever its settings change, but not after an identical PATCH or an allocation", async () => {
    const { api, etag, describeAs, give } = await start();
    const seen = [await etag()];
    for (const text of ['a', 'b', 'a']) seen.push((await describeAs(text)).get('ETag') ?? '');
    assert.equal(new Set(seen).size, 4);
    await api.patch(DEFAULT).send({ description: 'a' }).expect(200).expect('ETag', seen[3]!);
    await give({ network: 'default', vm_id: 'vm-1' });
    assert.equal(await etag(), seen[3]);
  });

  it('an ETag is the same after a restart, and on another node', async () => {
    const { pool, etag, describeAs, reserve } = await start();
    await describeAs('a').expect(200);
    const { path } = await reserve();
    const store = new MemoryStore();
    const open = store.open.bind(store);
    store.open = async (deliver: Deliver) => {
      await open(deliver);
      deliver(new Delivery(1, 'replay', [...snapshotOf(pool)]));
    };
    const other = await startSite({ store });
    for (const each of [DEFAULT, path]) {
      assert.equal((await other.api.get(each).expect(200)).get('ETag'), await etag(each));
    }
  });
});

describe('If-Match', () => {
  it('of two concurrent updates of a network with the same ETag in If-Match, one succeeds and the other gets 412', async () => {
    const { api, etag, describeAs } = await start();
    const read = await etag();
    const responses = await Promise.all([describeAs('one', read), describeAs('two', read)]);
    assert.deepEqual(responses.map(({ status }) => status).sort(), [200, 412]);
    const refused = responses.find(({ status }) => status === 412) ?? assert.fail();
    assertError(refused, 412, 'precondition_failed', 'If-Match');
    const { description } = (await api.get(DEFAULT)).body as Network;
    assert.equal(description, responses[0].status === 200 ? 'one' : 'two');
    await describeAs('three', await etag()).expect(200);
  });

  it('a change with If-Match succeeds if the header is *, or a list that contains the current ETag', async () => {
    const { etag, describeAs } = await start();
    await describeAs('a', '*').expect(200);
    await describeAs('b', `"x,y", ${await etag()}`).expect(200);
    await describeAs('c', `,${await etag()} ,, W/"z"`).expect(200);
    assertError(await describeAs('d', '"x", "y"'), 412, 'precondition_failed', 'If-Match');
  });

  it('a change with a weak ETag in If-Match gets 412, and the error says that the ETag is weak', async () => {
    const { etag, describeAs } = await start();
    const response = await describeAs('a', `W/${await etag()}`);
    assertError(response, 412, 'precondition_failed', 'If-Match');
    assert.match((response.body as { error: string }).error, /weak/);
  });

  it('a malformed If-Match gets 400', async () => {
    const { api, describeAs, etag } = await start();
    const before = await etag();
    for (const text of ['', 'abc', '"a', '"a" "b"', '"a"b', '*, "a"', ', ,', 'w/"a"']) {
      assertError(await describeAs('a', text), 400, 'invalid_request', 'If-Match');
      assertError(await api.delete(DEFAULT).set('If-Match', text), 400, 'invalid_request', 'If-Match');
    }
    assert.equal(await etag(), before);
  });

  it('If-Match is refused, not ignored, on a route that has no ETag', async () => {
    const { api } = await start();
    const { id } = (await api.post('/api/v1/allocations').send({ network: 'default' })).body as { id: string };
    const change = () => api.patch(`/api/v1/allocations/${id}`).send({ description: 'a' });
    assertError(await change().set('If-Match', '"x"'), 400, 'invalid_request', 'If-Match');
    await change().set('If-Match', '*').expect(200);
  });

  it("a GET of a network or of its reservations is not refused for having an If-Match header with the network's current ETag", async () => {
    const { api, etag } = await start();
    const current = await etag();
    for (const path of [DEFAULT, `${DEFAULT}/reservations`]) await api.get(path).set('If-Match', current).expect(200);
  });

  it('deleting a network or a reservation gets 412 if If-Match has an outdated ETag, and succeeds with the current one', async () => {
    const { api, etag, describeAs, reserve } = await start();
    const old = await etag();
    await describeAs('a');
    assertError(await api.delete(DEFAULT).set('If-Match', old), 412, 'precondition_failed', 'If-Match');
    const { path } = await reserve();
    assertError(await api.delete(path).set('If-Match', old), 412, 'precondition_failed', 'If-Match');
    await api
      .delete(path)
      .set('If-Match', await etag(path))
      .expect(204);
    assertError(await api.delete(path).set('If-Match', '*'), 404, 'reservation_not_found');
    await api
      .delete(DEFAULT)
      .set('If-Match', await etag())
      .expect(204);
    assertError(await api.delete(DEFAULT).set('If-Match', old), 404, 'network_not_found');
  });

  it('deleting a network that is in use with an outdated If-Match gets 412, not the error about its allocations', async () => {
    const { api, give } = await start();
    await give({ network: 'default', vm_id: 'vm-1' });
    assertError(await api.delete(DEFAULT).set('If-Match', '"old"'), 412, 'precondition_failed', 'If-Match');
  });

  it("repeating a network's PATCH with the same, now outdated If-Match succeeds, so a client can retry after a lost response", async () => {
    const { api, etag, describeAs } = await start();
    const read = await etag();
    await describeAs('a', read).expect(200);
    await describeAs('a', read)
      .expect(200)
      .expect('ETag', await etag());
    assertError(
      await api.patch(DEFAULT).send({ description: 'b' }).set('If-Match', read),
      412,
      'precondition_failed',
      'If-Match',
    );
  });
});
