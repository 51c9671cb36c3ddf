import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { describe, it } from 'node:test';
import type { AuditEntry } from '../../../../src/api/schemas/history.ts';
import type { ListedNetwork, Network } from '../../../../src/api/schemas/networks.ts';
import { anonymous } from '../../../../src/server/http/access.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

/** 10/8 with 10.1/16, which has a network; and a network of its own. */
async function startTree() {
  const site = await startSite({ cidr: '172.16.0.0/24' });
  const add = async (cidr: string, more: object = {}) => {
    const { status, body, text } = await site.post<Network>('/networks', { cidr, ...more });
    assert.equal(status, 201, text);
    return body;
  };
  await add('10.1.0.0/24', { name: 'web' });
  await add('10.2.0.0/24');
  const whole = await add('10.0.0.0/8', { kind: 'container', name: 'all', description: 'The site', tags: ['a'] });
  await add('10.1.0.0/16', { kind: 'container' });
  const linesOf = (body: readonly ListedNetwork[]) => body.map(({ cidr, kind, depth }) => `${depth} ${cidr} ${kind}`);
  return { ...site, add, whole, linesOf };
}

describe('containers', () => {
  it('GET /networks?tree=true lists each container followed by the networks inside it, also in pages', async () => {
    const { get, api, linesOf, whole } = await startTree();
    const expected = [
      '0 10.0.0.0/8 container',
      '1 10.1.0.0/16 container',
      '2 10.1.0.0/24 network',
      '1 10.2.0.0/24 network',
      '0 172.16.0.0/24 network',
    ];
    const { body } = await get<ListedNetwork[]>('/networks?tree=true');
    assert.deepEqual(linesOf(body), expected);
    assert.deepEqual(
      body.map(({ parent }) => parent),
      [null, whole.id, body[1]?.id, whole.id, null],
    );
    const pages: string[] = [];
    for (let next: string | undefined = '/api/v1/networks?tree=true&limit=1'; next;) {
      const page = await api.get(next);
      pages.push(...linesOf(page.body as ListedNetwork[]));
      next = /^<([^>]+)>/.exec(page.get('Link') ?? '')?.[1];
    }
    assert.deepEqual(pages, expected);
    const plain = await get<Network[]>('/networks');
    assert.ok(
      plain.body.every(({ kind }) => kind === 'network'),
      'clients that know no containers see none',
    );
  });

  it('a token whose allowed networks include every network sees the same network tree as an unrestricted token', async () => {
    const limit: { networks?: ReadonlySet<string> } = {};
    const identify = (request: IncomingMessage, id: string) => ({ ...anonymous(request, id), ...limit });
    const { post, api } = await startSite({ cidr: '10.1.0.0/24', identify });
    for (const vrf of ['default', 'blue']) {
      for (const cidr of ['10.0.0.0/8', '10.0.0.0/16', '10.1.0.0/24', '10.1.0.0/16', 'fd00::/48', 'fd00::/64']) {
        await post('/networks', { cidr, vrf, kind: 'container' });
      }
      for (const cidr of ['10.0.0.0/24', '10.2.0.0/24', 'fd00::/64']) await post('/networks', { cidr, vrf });
    }
    const pages = async (limit: number) => {
      const all: ListedNetwork[] = [];
      for (let next: string | undefined = `/api/v1/networks?tree=true&limit=${limit}`; next;) {
        const page = await api.get(next);
        all.push(...(page.body as ListedNetwork[]));
        next = /^<([^>]+)>/.exec(page.get('Link') ?? '')?.[1];
      }
      return all;
    };
    const all = await pages(100);
    assert.equal(all.length, 19);
    limit.networks = new Set(all.map(({ id }) => id).reverse());
    for (const limit of [1, 3, 100]) assert.deepEqual(await pages(limit), all);
  });

  it('in the network tree that a tenant sees, a container never holds a network from a different VRF', async () => {
    const limit: { tenant?: string } = {};
    const { add, post, get } = await startSite({
      identify: (request, id) => ({ ...anonymous(request, id), ...limit }),
    });
    await post('/tenants', { name: 'acme', vrfs: ['blue', 'green'] });
    await add('10.0.0.0/8', { vrf: 'blue', kind: 'container' });
    await add('10.1.0.0/24', { vrf: 'green' });
    limit.tenant = 'acme';
    const { body } = await get<ListedNetwork[]>('/networks?tree=true');
    assert.deepEqual(
      body.map(({ parent }) => parent),
      [null, null],
    );
  });

  it("a container's children can be listed by its ID, name, or CIDR", async () => {
    const { get, linesOf, whole } = await startTree();
    for (const name of [whole.id, 'all', '10.0.0.0%2F8']) {
      const { body } = await get<ListedNetwork[]>(`/networks/${name}/children`);
      assert.deepEqual(linesOf(body), ['1 10.1.0.0/16 container', '1 10.2.0.0/24 network']);
    }
    assertError(await get('/networks/web/children'), 400, 'invalid_request', 'network');
  });

  it('a container can be renamed and deleted through the network routes, and the networks inside it survive the deletion', async () => {
    const { get, patch, remove, whole, linesOf } = await startTree();
    const { body } = await get<Network>('/networks/all');
    assert.deepEqual(body, whole);
    const changed = await patch<Network>('/networks/all', { ...body, name: 'site', tags: [] });
    assert.deepEqual([changed.status, changed.body.name, changed.body.tags], [200, 'site', []], changed.text);
    assertError(await patch('/networks/site', { cidr: '10.0.0.0/9' }), 400, 'invalid_request', 'cidr');
    assertError(await patch('/networks/site', { unique_mac: true }), 400, 'invalid_request', 'unique_mac');
    assert.equal((await remove('/networks/site')).status, 204);
    const rest = await get<ListedNetwork[]>('/networks?tree=true');
    assert.deepEqual(linesOf(rest.body).slice(0, 3), [
      '0 10.1.0.0/16 container',
      '1 10.1.0.0/24 network',
      '0 10.2.0.0/24 network',
    ]);
    const audit = await get<AuditEntry[]>('/audit');
    const actions = audit.body.map(({ action, details }) => [action, details]);
    assert.deepEqual(actions.slice(0, 2), [
      ['container_removed', 'Deleted container 10.0.0.0/8'],
      ['container_updated', 'Updated container 10.0.0.0/8'],
    ]);
  });

  it('a request for an address from a container is refused with an error that says that the prefix is a container', async () => {
    const { post } = await startTree();
    const refused = await post('/allocations', { network: 'all', vm_id: 'vm-1' });
    assertError(refused, 404, 'network_not_found');
    assert.match(refused.text, /10\.0\.0\.0\/8 is a container/);
  });

  it('a container may have the same CIDR as its only network, but cannot be inside a network', async () => {
    const { post, add, get } = await startTree();
    await add('10.2.0.0/24', { kind: 'container', name: 'vpc' });
    const { body } = await get<Network>('/networks/10.2.0.0%2F24');
    assert.equal(body.kind, 'network', 'the network comes first');
    const container = { kind: 'container' };
    assertError(await post('/networks', { cidr: '10.0.0.0/8', ...container }), 409, 'network_overlap', 'cidr');
    assertError(await post('/networks', { cidr: '10.2.0.0/25', ...container }), 409, 'network_overlap', 'cidr');
    assertError(await post('/networks', { cidr: '10.0.0.0/7' }), 400, 'invalid_request', 'cidr');
    assertError(await post('/networks', { cidr: '10.64.0.0/10', name: 'vpc' }), 409, 'network_exists', 'name');
    await add('192.168.4.0/24', container);
    assertError(await post('/networks', { cidr: '192.168.0.0/16' }), 409, 'network_overlap', 'cidr');
    assertError(
      await post('/networks', { cidr: '192.168.0.0/16', gateway: 'first', ...container }),
      400,
      'invalid_request',
      'gateway',
    );
  });
});
