import assert from 'node:assert/strict';
import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { describe, it } from 'node:test';
import { type Role, TOKEN_ROLES } from '../../../../src/core/access/roles.ts';
import { ROLES_BY_PERMISSION } from '../../../../src/core/access/permissions.ts';
import { type OperationId, OPERATIONS_BY_ID } from '../../../../src/api/endpoints.ts';
import type { NewToken } from '../../../../src/api/schemas/tokens.ts';
import { TokenTable } from '../../../../src/core/access/token-table.ts';
import { byToken } from '../../../../src/server/http/access.ts';
import { newIdKey, secretDigestOf } from '../../../../src/base/process/secret.ts';
import { Cluster } from '../../../../src/features/cluster/members/cluster.ts';
import { documentOf, operationsOf } from '../../../api/document.ts';
import { assertError } from '../../../support/error-response.ts';
import { FakeMembership, UNPROBED } from '../../../support/fake-membership.ts';
import { startSite } from '../../../support/site.ts';
import { sampled } from '../../../support/size.ts';

/** A site that requires tokens. */
async function start() {
  const membership = new FakeMembership([]);
  const site = await startSite({
    cluster: new Cluster({ membership, node: 'node-1', name: undefined, ownsMembers: false, ...UNPROBED }),
  });
  const send = (method: string, path: string, secret?: string, body?: object) => {
    const call = site.api[method.toLowerCase() as 'get'](path);
    if (secret !== undefined) void call.set('Authorization', `Bearer ${secret}`);
    return body === undefined ? call : call.send(body);
  };
  const create = async (name: string, role: string, more: object = {}): Promise<string> => {
    const response = await send('post', '/api/v1/tokens', secrets.get('root'), { name, role, ...more });
    assert.equal(response.status, 201, response.text);
    const { secret } = response.body as NewToken;
    secrets.set(name, secret);
    return secret;
  };
  const secrets = new Map<string, string>();
  const root = await create('root', 'admin');
  return { ...site, send, create, root };
}

const pathOf = (id: string) => id.replace(/^\w+ /, '').replaceAll(/\{\w+\}/g, 'nothing');

/** What belongs to no tenant, and is refused to one. Those with a body are not here: the test sends none, which is 400. */
const OF_THE_WHOLE_SITE: readonly OperationId[] = [
  'DELETE /api/v1/drift/links/{network}',
  'POST /api/v1/networks/{network}/decommission',
  'GET /api/v1/drift/vrfs',
  'GET /api/v1/drift/rules',
  'GET /api/v1/proposals',
  'GET /api/v1/proposals/{proposal}',
  'POST /api/v1/proposals/{proposal}/withdraw',
  'GET /api/v1/policies',
  'GET /api/v1/freezes',
  'POST /api/v1/freezes',
  'GET /api/v1/providers/{provider}/limits',
  'POST /api/v1/proposals/{proposal}/retry',
  'GET /api/v1/provider-types',
  'GET /api/v1/providers',
  'GET /api/v1/providers/{provider}',
  'POST /api/v1/providers/{provider}/test',
  'POST /api/v1/providers/{provider}/sync',
  'POST /api/v1/providers/{provider}/cancel',
  'GET /api/v1/providers/{provider}/syncs',
  'GET /api/v1/providers/{provider}/listings',
  'GET /api/v1/discovery/resources',
  'GET /api/v1/discovery/resources/{resource}',
  'GET /api/v1/fenced-groups',
  'GET /api/v1/fenced-groups/{group}',
  'PUT /api/v1/fenced-groups/{group}',
  'DELETE /api/v1/fenced-groups/{group}',
  'GET /api/v1/filter-exemptions',
  'PUT /api/v1/filter-exemptions/{vm_id}',
  'DELETE /api/v1/filter-exemptions/{vm_id}',
  'GET /api/v1/hypervisors',
  'POST /api/v1/resume',
  'GET /api/v1/hosts',
  'GET /api/v1/hosts/{host}',
  'DELETE /api/v1/hosts/{host}',
  'POST /api/v1/hosts/{host}/declare-dead',
  'POST /api/v1/hosts/{host}/replace',
  'GET /api/v1/hosts/{host}/feed',
  'POST /api/v1/hosts/{host}/sightings',
  'POST /api/v1/hosts/{host}/guests',
  'GET /api/v1/hosts/{host}/vms/{vm_id}',
  'PATCH /api/v1/hosts/{host}/vms/{vm_id}',
  'DELETE /api/v1/hosts/{host}/vms/{vm_id}',
];

describe('the role of a token', () => {
  it('every operation of the OpenAPI document has an access rule', async () => {
    const { handler } = await startSite();
    const operations = operationsOf(await documentOf(handler)).map(
      ({ method, path }) => `${method.toUpperCase()} ${path}`,
    );
    assert.deepEqual(Object.keys(OPERATIONS_BY_ID).sort(), operations.sort());
  });

  it("each API operation answers 401 without a token and 403 to a role that may not call it, also for a tenant's tokens", async () => {
    const { create, send, root } = await start();
    assert.equal((await send('post', '/api/v1/tenants', root, { name: 'acme', vrfs: ['blue'] })).status, 200);
    const callers: { name: string; role: Role; secret: string }[] = [];
    for (const role of TOKEN_ROLES) {
      callers.push({ name: role, role, secret: await create(role, role) });
      if (role === 'admin' || role === 'backup') continue; // these belong to no tenant
      const name = `${role} of a tenant`;
      callers.push({ name, role, secret: await create(`acme-${role}`, role, { tenant: 'acme' }) });
    }
    const ids = Object.keys(OPERATIONS_BY_ID) as OperationId[];
    const sample = sampled(ids, 11);
    // At every size, this caller finds an operation that OF_THE_WHOLE_SITE lacks.
    const always = callers.filter(({ name }) => name === 'operator of a tenant');
    for (const id of ids) {
      const { permission } = OPERATIONS_BY_ID[id];
      const rule: readonly string[] = ROLES_BY_PERMISSION[permission];
      const [method = ''] = id.split(' ');
      const isOpen = permission === 'public';
      if (sample.includes(id)) {
        const nobody = await send(method, pathOf(id));
        assert.equal(nobody.status === 401, !isOpen, `${id} without a token: ${nobody.status}`);
      }
      for (const { name, role, secret } of sample.includes(id) ? callers : always) {
        const { status, text } = await send(method, pathOf(id), secret);
        const isForeign = name !== role && OF_THE_WHOLE_SITE.includes(id);
        assert.equal(
          status === 403,
          !isOpen && (!rule.includes(role) || isForeign),
          `${id} as ${name}: ${status} ${text}`,
        );
        assert.notEqual(status, 401);
      }
    }
  });
});

describe('a token', () => {
  it('once the first token exists, API requests without a token get 401, and an unknown route still gets 404', async () => {
    const { send, root, get, post } = await start();
    assertError(await get('/networks'), 401, 'unauthorized');
    assertError(await post('/ip/allocate', { vm_id: 'a' }), 401, 'unauthorized');
    const response = await send('get', '/api/v1/nothing');
    assertError(response, 404, 'route_not_found');
    assert.equal((await get('/networks')).get('WWW-Authenticate'), 'Bearer');
    assert.equal((await send('post', '/api/v1/ip/allocate', root, { vm_id: 'a' })).status, 201);
  });

  it('a token is accepted only with the Bearer or the Token scheme', async () => {
    const { api, root } = await start();
    const status = async (header: string, value: string) =>
      (await api.get('/api/v1/networks').set(header, value)).status;
    assert.equal(await status('Authorization', `Bearer ${root}`), 200);
    assert.equal(await status('Authorization', `Token ${root}`), 200);
    assert.equal(await status('Authorization', `Basic ${root}`), 401);
    assert.equal(await status('Authorization', root), 401);
    assert.equal(await status('Cookie', `token=${root}`), 401);
    assert.equal(await status('X-Actor', 'root'), 401);
    for (const name of ['token', 'access_token']) {
      assert.equal((await api.get(`/api/v1/networks?${name}=${root}`)).status, 401);
    }
  });

  it("the audit log attributes an authenticated change to the token's name, and ignores the X-Actor header", async () => {
    const { api, root, create } = await start();
    const secret = await create('hv-7', 'allocator');
    const allocate = api.post('/api/v1/ip/allocate').set('Authorization', `Bearer ${secret}`).set('X-Actor', 'root');
    assert.equal((await allocate.send({ vm_id: 'a' })).status, 201);
    const audit = await api.get('/api/v1/audit').set('Authorization', `Bearer ${root}`);
    const [last] = audit.body as { user: string }[];
    assert.equal(last?.user, 'hv-7');
  });

  it('a token that is limited to some networks sees and changes only those networks', async () => {
    const { send, root, create } = await start();
    await send('post', '/api/v1/networks', root, { cidr: '10.1.0.0/24', name: 'ten' });
    const secret = await create('hv-7', 'allocator', { networks: ['ten'] });
    const seen = (await send('get', '/api/v1/networks', secret)).body as { name: string }[];
    assert.deepEqual(
      seen.map(({ name }) => name),
      ['ten'],
    );
    assert.equal((await send('post', '/api/v1/allocations', secret, { network: 'ten', vm_id: 'a' })).status, 201);
    assertError(await send('post', '/api/v1/ip/allocate', secret, { vm_id: 'a' }), 404, 'network_not_found');
  });

  it("a token's secret never appears in a list, the audit log, or an event", async () => {
    const { send, root, reducers } = await start();
    const pages = await Promise.all(
      ['tokens', 'audit?details=object', 'audit', 'export'].map((page) => send('get', `/api/v1/${page}`, root)),
    );
    for (const { status, text } of pages) {
      assert.equal(status, 200);
      assert.ok(!text.includes(root));
    }
    assert.match(pages[1]?.text ?? '', /token_added/);
    assert.ok(!JSON.stringify([...reducers.snapshot().events]).includes(root));
  });

  it('a token stops working when it expires, is revoked, or is rotated', async () => {
    const { send, root, create, pass } = await start();
    const status = async (secret: string) => (await send('get', '/api/v1/networks', secret)).status;
    const brief = await create('brief', 'viewer', { expires_at: '2026-01-02T04:00:00Z' });
    const rotated = await create('rotated', 'viewer');
    const revoked = await create('revoked', 'viewer');
    assert.deepEqual([await status(brief), await status(rotated), await status(revoked)], [200, 200, 200]);
    assert.equal((await send('delete', '/api/v1/tokens/revoked', root)).status, 204);
    const response = await send('post', '/api/v1/tokens/rotated/rotate', root, { grace_seconds: 3600 });
    const { secret } = response.body as NewToken;
    assert.deepEqual([await status(revoked), await status(rotated), await status(secret)], [401, 200, 200]);
    pass(3_600_000);
    assert.deepEqual([await status(brief), await status(rotated), await status(secret)], [401, 401, 200]);
  });

  it('when the last two admin tokens revoke each other concurrently, only one revocation succeeds', async () => {
    const { create, tokens } = await start();
    await create('other', 'admin');
    const scope = (actor: string) => ({ actor, requestId: 'r-1', role: 'admin' as const });
    const both = await Promise.allSettled([
      tokens.revoke(scope('root'), 'other'),
      tokens.revoke(scope('other'), 'root'),
    ]);
    assert.deepEqual(both.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
  });

  it('a node rereads the store before it rejects an unknown token, which another node may have just created', async () => {
    const tokens = new TokenTable();
    const add = (name: string, secret: string) =>
      tokens.apply({
        type: 'token_added',
        token: `token-${name}`,
        name,
        role: 'viewer',
        digest: secretDigestOf(secret),
        id_key: newIdKey(),
        at: 0,
        actor: 'root',
        request_id: 'r-0',
      });
    add('old', 'ipp_old');
    let asked = 0;
    const barrier = () => {
      if (++asked === 1) add('new', 'ipp_new');
      return Promise.resolve();
    };
    const identify = byToken({ tokens, now: () => 1, store: { barrier } });
    const callerOf = async (secret: string) => {
      const request = new IncomingMessage(new Socket());
      request.headers.authorization = `Bearer ${secret}`;
      return (await identify(request, 'r-1', 'GET /api/v1/networks')).actor;
    };
    assert.equal(await callerOf('ipp_old'), 'old');
    assert.equal(asked, 0);
    assert.equal(await callerOf('ipp_new'), 'new');
    await assert.rejects(callerOf('ipp_none'), { code: 'unauthorized' });
    assert.equal(asked, 2);
  });

  it("a cluster node without tokens accepts another machine's token that another node has just created", async () => {
    const tokens = new TokenTable();
    const barrier = () => {
      const origin = { at: 0, actor: 'anonymous', request_id: 'r-0' };
      const secret = { digest: secretDigestOf('ipp_first'), id_key: newIdKey() };
      tokens.apply({ type: 'token_added', token: 'token-1', name: 'first', role: 'admin', ...origin, ...secret });
      return Promise.resolve();
    };
    const withoutTokens = () => assert.fail('refused');
    const identify = byToken({ tokens, now: () => 1, store: { barrier }, withoutTokens });
    const request = new IncomingMessage(new Socket());
    await assert.rejects(async () => identify(request, 'r-1', 'GET /api/v1/networks'), /refused/);

    request.headers.authorization = 'Bearer ipp_first';
    assert.equal((await identify(request, 'r-2', 'GET /api/v1/networks')).actor, 'first');
  });

  it('a cluster node rejects the secret for enrolling a hypervisor if another node has just rotated that secret', async () => {
    const tokens = new TokenTable();
    const token = { token: 'token-join', name: 'join:hv2', at: 0, actor: 'root', request_id: 'r-0' };
    tokens.apply({
      type: 'token_added',
      ...token,
      role: 'allocator',
      join: { host: 'hv2' },
      digest: secretDigestOf('ipp_created'),
      id_key: newIdKey(),
    });
    const barrier = () => {
      const join = { host: 'hv2', claimed: true };
      tokens.apply({ type: 'token_rotated', ...token, digest: secretDigestOf('ipp_claimed'), join });
      return Promise.resolve();
    };
    const identify = byToken({ tokens, now: () => 1, store: { barrier } });
    const request = new IncomingMessage(new Socket());
    request.url = '/api/v1/hosts/hv2/join';
    request.headers.authorization = 'Bearer ipp_created';
    await assert.rejects(async () => identify(request, 'r-1', 'POST /api/v1/hosts/{host}/join'), {
      code: 'unauthorized',
    });
  });
});
