import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import request from 'supertest';
import { OPERATIONS_BY_ID } from '../../src/api/endpoints.ts';
import { BODY_LIMIT, BULK_BODY_LIMIT } from '../../src/api/values/limits.ts';
import { type ErrorCode, PoolError } from '../../src/base/errors.ts';
import { anonymous } from '../../src/server/http/access.ts';
import { Cluster } from '../../src/features/cluster/members/cluster.ts';
import { MemoryStore } from '../../src/core/store/memory.ts';
import { WebhookSender } from '../../src/server/webhooks/sender.ts';
import { assertError } from '../support/error-response.ts';
import { createTestApp } from '../support/app.ts';
import { FakeMembership, member, UNPROBED } from '../support/fake-membership.ts';
import { nodeFolder } from '../support/invitations.ts';
import { seededRandom } from '../support/site.ts';
import { sampled } from '../support/size.ts';
import { ALONE, type Call, FULL, NAMES, RUNNING, STATE } from './calls.ts';
import { assertDescribed, assertLinesDescribed, type Document, documentOf, operationsOf } from './document.ts';
import { HOOK_CALLS } from './hook-calls.ts';
import { VM_CALLS_BEFORE_FULL } from './vm-calls.ts';

/** Nobody needs a token, and everybody may approve. */
const anybody: typeof anonymous = (request, id) => ({ ...anonymous(request, id), person: 'https://login.test#1' });

async function start(store = new MemoryStore(), identify = anybody) {
  const membership = new FakeMembership([member('1'), member('2')]);
  const cluster = new Cluster({ membership, node: '1', name: '100', ownsMembers: true, ...UNPROBED });
  const app = await createTestApp({ cidr: '10.0.0.0/30', store, cluster, identify, random: seededRandom() });
  for (const event of STATE) app.reducers.apply(event);
  return { ...app, api: request(app.handler) };
}

/** A service whose store fails after some calls have given it a history. */
async function startFailing(error: Error) {
  const store = new MemoryStore();
  const app = await start(store);
  for (const [name, status, where, body] of VM_CALLS_BEFORE_FULL) {
    await ask(app.api, name, where).send(body).expect(status);
  }
  store.commit = () => Promise.reject(error);
  return app;
}

type Api = ReturnType<typeof request>;
type Method = 'get' | 'post' | 'put' | 'patch' | 'delete';

/** @param where values of the last path parameters, or a query */
function ask(api: Api, operation: string, where = '') {
  const [method = '', template = ''] = operation.split(' ');
  const parameters = [...template.matchAll(/\{(\w+)\}/g)].map(([, name = '']) => name);
  const names = where !== '' && !where.startsWith('?') ? where.split(' ') : [];
  const path = template.replaceAll(/\{(\w+)\}/g, (_, parameter: string) => {
    const name = names[names.length - parameters.length + parameters.indexOf(parameter)];
    return name ?? NAMES[parameter] ?? '';
  });
  return api[method as Method](names.length === 0 ? path + where : path);
}

/** Makes calls one after the other. Returns their operations with the status. */
async function made(document: Document, api: Api, calls: readonly Call[]): Promise<string[]> {
  const described = new Map(operationsOf(document).map(({ name, operation }) => [name, operation]));
  const given: string[] = [];
  for (const [name, status, where, body, headers = {}] of calls) {
    const what = `${name} ${status}`;
    const answer = await ask(api, name, where).set(headers).send(body);
    assert.equal(answer.status, status, `${what}: ${answer.text}`);
    // Lines are those of a backup, which only ippool reads.
    if (answer.type !== 'application/x-ndjson') {
      assertDescribed(described.get(name)?.responses[status], answer, what);
    }
    given.push(what);
  }
  return given;
}

/** The calls of invitations, which need a CA and real tokens. Returns their operations with the status. */
async function madeInvitations(document: Document, t: TestContext): Promise<string[]> {
  const invite = 'post /api/v1/cluster/invitations';
  const claim = 'post /api/v1/cluster/invitations/{name}/claim';
  const { keyFiles, seal } = await nodeFolder(t);
  const store = new MemoryStore();
  const membership = new FakeMembership([member('hv1')]);
  const cluster = new Cluster({ membership, node: 'hv1', name: '100', ownsMembers: true, ...UNPROBED });
  const api = request((await createTestApp({ store, cluster, keyFiles, random: seededRandom() })).handler);
  const bearer = ({ body }: request.Response) => ({ Authorization: `Bearer ${body.secret}` });
  const admin = bearer(await api.post('/api/v1/tokens').send({ name: 'root', role: 'admin' }));
  const invited = async (name: string) => bearer(await ask(api, invite).set(admin).send(seal(name).request));
  const hv2 = await invited('hv2');
  const hv3 = await invited('hv3');
  const body = { secret: 's'.repeat(32) };
  const given = await made(document, api, [
    [invite, 201, '', seal('hv4').request, admin],
    [invite, 409, '', seal('hv1').request, admin],
    [claim, 204, '?dry_run=true', body, hv2],
    [claim, 200, '', body, hv2],
    [claim, 409, 'hv3', body, hv3],
  ]);
  store.commit = () => Promise.reject(new PoolError('storage_full', 'no room'));
  const whenFull = await made(document, api, [
    [invite, 507, '', seal('hv4').request, admin],
    [claim, 507, 'hv3', { secret: 't'.repeat(32) }, hv3],
  ]);
  return [...given, ...whenFull];
}

/** Responses that are common to many operations, and how to provoke them. */
const ALIKE = {
  400: (api: Api, name: string) => ask(api, name).set('X-Actor', 'x'.repeat(129)),
  401: (_: Api, name: string) => refusedWith('unauthorized', name),
  403: (api: Api, name: string) =>
    name.startsWith('get') ? refusedWith('forbidden', name) : ask(api, name).set('Origin', 'http://evil.example'),
  // Of another service: the calls before have removed the reservation.
  412: async (_: Api, name: string) => {
    const { api } = await start();
    return ask(api, name)
      .set('If-Match', '"old"')
      .send(CHANGES[name.startsWith('patch') ? 'patch' : (name.split('/').at(-1) ?? '')]);
  },
  413: (api: Api, name: string) =>
    ask(api, name)
      .type('json')
      .send(' '.repeat((LARGE.has(name) ? BULK_BODY_LIMIT : BODY_LIMIT) + 1)),
  415: (api: Api, name: string) => ask(api, name).type('text').send('vm-1'),
};
/** Valid bodies of changes that take an ETag. */
const CHANGES: Readonly<Record<string, object>> = {
  patch: { description: 'x' },
  split: { prefix_length: 32 },
  merge: { prefix_length: 28 },
  resize: { cidr: '10.0.0.0/28' },
  move: { vrf: 'red' },
};
/** Where lists have entries. */
const LISTED: Readonly<Record<string, string>> = {
  history: '?vm_id=vm-4',
  children: 'site',
  blocks: 'site',
  addresses: 'old',
};
/** Services that refuse every caller, by the code of their error. */
const refusing = new Map<ErrorCode, Api>();
async function refusedWith(code: ErrorCode, name: string) {
  const refuse = () => {
    throw new PoolError(code, 'refused');
  };
  const api = refusing.get(code) ?? (await start(undefined, refuse)).api;
  refusing.set(code, api);
  return ask(api, name);
}
const LARGE = new Set([
  'post /api/v1/allocations/bulk',
  'post /api/v1/reconcile',
  'post /api/v1/reconcile/offer',
  'post /api/v1/hook/start',
  'post /api/v1/hook/offer',
  'post /api/v1/import',
  'post /api/v1/plans',
  'post /api/v1/discovery/observations',
  'put /api/v1/hosts/{host}',
  'post /api/v1/hosts/{host}/feed',
  'post /api/v1/hosts/{host}/guests',
  'post /api/v1/hosts/{host}/sightings',
]);

describe('every response', () => {
  it('every API response matches the OpenAPI document, and every documented response can occur', async (t) => {
    t.mock.method(WebhookSender.prototype, 'send', () => Promise.reject(new Error('it responded with 500')));
    const running = await start();
    const document = await documentOf(running.handler);
    const given = new Set(await made(document, running.api, RUNNING));
    const loading = await start();
    loading.health.phase = 'loading';
    const full = await startFailing(new PoolError('storage_full', 'no room'));
    for (const what of await made(document, full.api, FULL)) given.add(what);
    const alone = request((await createTestApp()).handler);
    for (const what of await made(document, alone, ALONE)) given.add(what);
    const ofHook = request((await createTestApp()).handler);
    for (const what of await made(document, ofHook, HOOK_CALLS)) given.add(what);
    for (const what of await madeInvitations(document, t)) given.add(what);
    const draining = await start();
    draining.health.phase = 'draining';
    for (const what of await made(document, draining.api, [['get /api/v1/health', 503]])) given.add(what);
    // A stream has no other end. Its messages are compared with their schema in http/history/activity.extended.test.ts.
    const watched = await start();
    const endOnceOpen = ({ req }: request.Request) => req.once('response', () => watched.feed.close());
    const stream = await watched.api
      .get('/api/v1/activity')
      .accept('text/event-stream')
      .buffer()
      .on('request', endOnceOpen);
    assertDescribed(document.paths['/api/v1/activity']?.get?.responses[stream.status], stream, 'activity');
    given.add(`get /api/v1/activity ${stream.status}`);
    for (const [method, body] of [['get'], ['post', { known: [] }]] as const) {
      const feed = await watched.api[method]('/api/v1/hosts/hv-7/feed').send(body).buffer().on('request', endOnceOpen);
      assertLinesDescribed(document.paths['/api/v1/hosts/{host}/feed']?.[method]?.responses[feed.status], feed);
      given.add(`${method} /api/v1/hosts/{host}/feed ${feed.status}`);
    }

    // The responses that are common to many operations. No sample omits an operation that needs an entry in CHANGES.
    const sample = new Set(sampled(operationsOf(document), 7).map(({ name }) => name));
    const provoked = operationsOf(document).filter(
      ({ name, operation }) => sample.has(name) || operation.responses[412],
    );
    for (const { name, operation } of provoked) {
      for (const [status, provoke] of Object.entries(ALIKE)) {
        if (!operation.responses[status]) continue;
        // A VM has no ETag. Its 412 comes from `expected`, in vm-calls.ts.
        if (status === '412' && name.endsWith('/api/v1/vms/{vm_id}')) continue;
        const answer = await provoke(running.api, name);
        assert.equal(answer.status, Number(status), `${name}: ${answer.text}`);
        assertDescribed(operation.responses[status], answer, `${name} ${status}`);
        given.add(`${name} ${status}`);
      }
      const early = await ask(loading.api, name);
      if (early.status < 400) continue;
      assert.equal(early.status, 503, `${name}: ${early.text}`);
      assertDescribed(operation.responses[503], early, `${name} 503`);
      given.add(`${name} 503`);
    }

    const all = operationsOf(document).flatMap(({ name, operation }) =>
      Object.keys(operation.responses).map((status) => `${name} ${status}`),
    );
    const names = new Set(provoked.map(({ name }) => name));
    // The sample leaves out only the responses that the loop above provokes. For 405 and 500, see the tests below.
    const isCompared = (one: string) => {
      const name = one.slice(0, -4);
      const status = one.slice(-3);
      return status !== '405' && status !== '500' && (names.has(name) || !(status in ALIKE || status === '503'));
    };
    const missing = all.filter((one) => isCompared(one) && !given.has(one));
    assert.deepEqual(missing, [], `Add a call to test/api/*calls.ts for: ${missing.join(', ')}`);
    const undocumented = [...given].filter((one) => !all.includes(one));
    assert.deepEqual(undocumented, []);
  });

  it('only the listed operations accept a body above the usual limit', () => {
    const large = Object.entries(OPERATIONS_BY_ID).filter(([, { bodyLimit = BODY_LIMIT }]) => bodyLimit > BODY_LIMIT);
    assert.deepEqual(new Set(large.map(([id]) => id.replace(/^\w+/, (method) => method.toLowerCase()))), LARGE);
  });

  it('the OpenAPI document offers NDJSON for exactly the responses that are lists', async () => {
    const { handler, api } = await start();
    const document = await documentOf(handler);
    const made = /^post \/api\/v1\/(networks|allocations|ip\/allocate)$/;
    for (const [name, status, where, body] of RUNNING) {
      if (made.test(name) && status === 201) await ask(api, name, where).send(body);
    }
    for (const { name, method, operation } of operationsOf(document)) {
      const described = operation.responses[200];
      const isList = method === 'get' && described?.content?.['application/json']?.schema.items !== undefined;
      // A backup and a feed have no other form.
      assert.equal(
        'application/x-ndjson' in (described?.content ?? {}),
        isList || /\/(?:backup|feed)$/.test(name),
        name,
      );
      if (!isList) continue;
      const where = LISTED[name.split('/').at(-1) ?? ''];
      const answer = await ask(api, name, where).set('Accept', 'application/x-ndjson').buffer();
      assert.equal(answer.get('Content-Type'), 'application/x-ndjson; charset=utf-8', name);
      assert.ok(assertLinesDescribed(described, answer).length > 0, name);
    }
  });

  it('an unsupported method gets 405 with the supported methods', async () => {
    const { handler, api } = await start();
    const document = await documentOf(handler);
    for (const [path, methods] of sampled(Object.entries(document.paths), 7)) {
      const [first = ''] = Object.keys(methods);
      const answer = await api['put' in methods ? 'post' : 'put'](
        ask(api, `${first} ${path}`).url.replace(/^http:\/\/[^/]+/, ''),
      );
      assertError(answer, 405, 'method_not_allowed');
      const has = Object.keys(methods).map((method) => method.toUpperCase());
      const allowed = (answer.get('Allow') ?? '').split(', ').filter((method) => method !== 'HEAD');
      assert.deepEqual(allowed.sort(), has.sort(), path);
      for (const { responses } of Object.values(methods)) assertDescribed(responses[405], answer, `${path} 405`);
    }
  });

  it("an internal error gets 500, without the error's message", async () => {
    const broken = await startFailing(new TypeError('cannot read x of undefined'));
    const document = await documentOf(broken.handler);
    for (const [name, , where, body] of FULL) {
      const answer = await ask(broken.api, name, where).send(body);
      assertError(answer, 500, 'internal');
      assert.ok(!answer.text.includes('undefined'));
      const [method = '', path = ''] = name.split(' ');
      assertDescribed(document.paths[path]?.[method]?.responses[500], answer, name);
    }
    assert.equal(broken.log.length, FULL.length);
  });
});
