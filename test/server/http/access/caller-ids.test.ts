import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Event } from '../../../../src/api/schemas/events.ts';
import type { NewToken } from '../../../../src/api/schemas/tokens.ts';
import { CallerIds } from '../../../../src/server/http/caller-ids.ts';
import type { AppOptions } from '../../../support/app.ts';
import { startSite } from '../../../support/site.ts';

/** A site with a tenant, a token for one network, and events of others between theirs. */
async function start(options: AppOptions = {}) {
  const site = await startSite(options);
  const secrets = new Map<string, string>();
  const send = (name: string, path: string, body?: object) => {
    const call = site.api[body ? 'post' : 'get'](`/api/v1${path}`);
    return call.set('Authorization', `Bearer ${secrets.get(name) ?? ''}`).send(body);
  };
  const create = async (name: string, role: string, more: object = {}) => {
    const { text } = await send('root', '/tokens', { name, role, ...more });
    secrets.set(name, (JSON.parse(text) as NewToken).secret);
  };
  await create('root', 'admin');
  await send('root', '/tenants', { name: 'acme', vrfs: ['blue'] });
  await create('acme', 'operator', { tenant: 'acme' });
  await send('acme', '/networks', { cidr: '10.1.0.0/24', vrf: 'blue', name: 'own' });
  await create('guest', 'auditor', { networks: ['own'] });
  for (const vm_id of ['a', 'b', 'c']) {
    await send('acme', '/allocations', { network: 'own', vm_id });
    await send('root', '/allocations', { network: 'default', vm_id });
  }
  const list = async (name: string, path: string) => {
    const { text, headers } = await send(name, path);
    const next = /<\/api\/v1([^>]+)>/.exec((headers as { link?: string }).link ?? '')?.[1];
    return { entries: JSON.parse(text) as Event[], next };
  };
  return { ...site, send, list };
}

describe('the ids of events', () => {
  it('a limited token sees opaque event IDs instead of sequence numbers, and can use them to page through events', async () => {
    const { list } = await start();
    const all = (await list('root', '/events')).entries;
    for (const name of ['acme', 'guest']) {
      const { entries } = await list(name, '/events');
      const own = all.filter(({ vrf }) => vrf === 'blue');
      assert.deepEqual([entries.length, own.length], [4, 4]);
      for (const { id } of entries) assert.match(id, /^[\da-f]{32}$/);
      const audit = (await list(name, '/audit')).entries;
      assert.deepEqual(
        audit.map(({ id }) => id).reverse(),
        entries.map(({ id }) => id),
      );
      for (const [index, { id }] of entries.entries()) {
        assert.deepEqual((await list(name, `/events?after=${id}`)).entries, entries.slice(index + 1));
      }
      for (const path of ['/events?limit=1', '/audit?limit=1', '/allocations?status=released&limit=1']) {
        let count = 0;
        for (let at: string | undefined = path; at !== undefined; count++) at = (await list(name, at)).next;
        assert.equal(count, path.startsWith('/allocations') ? 1 : 4, path);
      }
      assert.notDeepEqual(entries[0]?.id, own[0]?.id);
    }
  });

  it("GET /events returns 400 if a limited token passes a plain sequence number or another token's opaque event ID as the cursor", async () => {
    const { list, send } = await start();
    const ofAcme = (await list('acme', '/events')).entries[0]?.id;
    const ofRoot = (await list('root', '/events')).entries[0]?.id;
    for (const [name, id] of [
      ['guest', ofAcme],
      ['acme', ofRoot],
      ['acme', '9999'],
      ['root', ofAcme],
    ] as const) {
      assert.equal((await send(name, `/events?after=${id ?? ''}`)).status, 400, `${name} ${id ?? ''}`);
    }
  });

  it('event IDs that are encrypted for a tenant are the same on every cluster node, and any node can decrypt them', async () => {
    const site = await start();
    const acme = { actor: 'acme', requestId: 'r', tenant: 'acme' };
    const one = new CallerIds(site);
    const other = new CallerIds(site);
    assert.equal(one.show(acme, '4711'), other.show(acme, '4711'));
    const positions = ['4711', '4711'].map((id) => one.showPosition(acme, id));
    assert.notEqual(positions[0], positions[1]);
    for (const text of [one.show(acme, '4711'), ...positions]) assert.equal(other.read(acme, text), '4711');
  });
});

describe('a response', () => {
  it('for a limited token, the server ignores the X-Ippool-Revision header in requests and omits it from responses', async () => {
    const waited: number[] = [];
    const reached = (revision: number) => Promise.resolve(void waited.push(revision));
    const { api, send } = await start({
      revisions: { revision: 7, health: () => ({ writable: true }), reached, barrier: () => Promise.resolve() },
    });
    const shown = [];
    for (const path of ['/networks', '/ip/a', '/nowhere']) {
      for (const name of ['root', 'acme', 'guest', 'nobody']) {
        shown.push((await send(name, path).set('X-Ippool-Revision', '5')).get('X-Ippool-Revision') ?? '');
      }
    }
    assert.deepEqual([shown.join(), waited], ['7,,,,7,,,,,,,', [5, 5]]);
    const ids = await Promise.all([1, 2].map(async () => (await api.get('/livez')).get('X-Request-Id') ?? ''));
    assert.notEqual(ids[0]?.slice(0, 8), ids[1]?.slice(0, 8));
  });
});
