import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { TokenTable } from '../../../../src/core/access/token-table.ts';
import type { NewToken } from '../../../../src/api/schemas/tokens.ts';
import { anonymous } from '../../../../src/server/http/access.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import type { Store } from '../../../../src/core/store/store.ts';
import { Place } from '../../../core/store/journal/place.ts';
import { MemoryEngine } from '../../../features/cluster/log/memory-engine.ts';
import { logStore } from '../../../features/cluster/log/node.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { startSite } from '../../../support/site.ts';

type Families = ReturnType<typeof reducersOf>;

/** Each with some parts of the history that have ended, and a newest one. */
const STORES: Readonly<Record<string, (t: TestContext, reducers: Families) => Promise<Store>>> = {
  'a journal': async (t, reducers) =>
    (await Place.make(t)).journal({ reducers, compactBytes: 100_000, compactRatio: 0 }),
  'a shared log': (t, reducers) => Promise.resolve(logStore(t, new MemoryEngine(), { reducers, segmentBytes: 5000 })),
};

/** How many characters are parsed meanwhile: records, and what says which of them have to be. */
async function parsedBy(work: () => Promise<unknown>): Promise<number> {
  const { parse } = JSON;
  let length = 0;
  JSON.parse = (text: string, ...rest) => {
    length += text.length;
    return parse(text, ...rest) as unknown;
  };
  try {
    await work();
  } finally {
    JSON.parse = parse;
  }
  return length;
}

for (const [name, place] of Object.entries(STORES)) {
  describe(`a tenant and a token for a network, on ${name}`, () => {
    it("the server answers a tenant's audit, event, and history queries without parsing most of the records of other tenants", async (t) => {
      const pool = new AddressSpace();
      const tokens = new TokenTable();
      const site = await startSite({
        pool,
        tokens,
        cidr: '10.0.0.0/16',
        store: await place(t, reducersOf(pool, tokens)),
      });
      const send = async (secret: string, path: string, body?: object) => {
        const call = body ? site.api.post(`/api/v1${path}`).send(body) : site.api.get(`/api/v1${path}`);
        const response = await call.set('Authorization', `Bearer ${secret}`);
        assert.ok(response.ok, response.text);
        return response;
      };
      const create = async (secret: string, token: object) =>
        ((await send(secret, '/tokens', token)).body as NewToken).secret;
      const root = await create('', { name: 'root', role: 'admin' });
      await send(root, '/tenants', { name: 'red', vrfs: ['r'] });
      const red = await create(root, { name: 'red', role: 'operator', tenant: 'red' });
      const { id } = (await send(red, '/networks', { cidr: '10.1.0.0/24', vrf: 'r' })).body as { readonly id: string };
      const one = await create(root, { name: 'one', role: 'auditor', networks: [id] });
      let vms = 0;
      const others = async (count: number) => {
        for (let n = 0; n < count; n++) {
          const requests = Array.from({ length: 100 }, () => ({ network: 'default', vm_id: `other-${vms++}` }));
          await send(root, '/allocations/bulk', { requests });
        }
      };
      const paths = [
        '/audit',
        '/audit?limit=1',
        '/events',
        `/events?network=${id}`,
        '/events?since=2026-01-01',
        '/history?ip=10.1.0.2',
      ];
      const read = async (secret: string) => {
        const found: unknown[] = [];
        for (const path of paths) found.push((await send(secret, path)).body);
        return found;
      };
      for (let n = 0; n < 3; n++) {
        await send(red, '/allocations', { network: id, vm_id: `own-${n}` });
        await others(5);
      }
      const before = [await read(red), await read(one)];
      await others(35);
      assert.deepEqual([await read(red), await read(one)], before); // also reads the index of each new part once
      const all = await parsedBy(() => send(root, '/audit?limit=10000'));
      assert.ok(all > 1_000_000, `others have ${all} characters`);
      for (const path of paths) {
        for (const secret of [red, one]) {
          const parsed = await parsedBy(() => send(secret, path));
          assert.ok(parsed < all / 3, `${path}: ${parsed} of ${all} characters`);
        }
      }
    });
  });
}

it("a token limited to one network gets its usage history without a scan of other networks' changes", async (t) => {
  const pool = new AddressSpace();
  let limit = {};
  const site = await startSite({
    pool,
    cidr: '10.0.0.0/16',
    store: (await Place.make(t)).journal({ reducers: reducersOf(pool) }),
    identify: (request, id) => ({ ...anonymous(request, id), ...limit }),
  });
  const { id } = await site.add('10.1.0.0/24');
  await site.give({ network: id });
  site.pass(3_600_000);
  for (let bulk = 0; bulk < 40; bulk++) {
    const requests = Array.from({ length: 100 }, (_, n) => ({ network: 'default', vm_id: `other-${bulk}-${n}` }));
    await site.post('/allocations/bulk', { requests });
  }
  await site.give({ network: id });
  const bodies: unknown[] = [];
  const read = () => parsedBy(async () => bodies.push((await site.get(`/networks/${id}/usage?step=hour`)).body));
  limit = { networks: new Set([id]) };
  const own = await read();
  limit = {};
  const all = await read();
  assert.ok(own < all / 3, `${own} of ${all} characters`);
  assert.deepEqual(bodies[0], bodies[1]);
});
