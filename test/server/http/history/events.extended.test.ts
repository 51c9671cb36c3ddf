import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { describe, it, type TestContext } from 'node:test';
import { TokenTable } from '../../../../src/core/access/token-table.ts';
import type { AuditEntry } from '../../../../src/api/schemas/history.ts';
import type { Event } from '../../../../src/api/schemas/events.ts';
import { Client, type Fetch, type WatchOptions } from '../../../../src/client/client.ts';
import { anonymous } from '../../../../src/server/http/access.ts';
import { CallerIds } from '../../../../src/server/http/caller-ids.ts';
import { EventStreams } from '../../../../src/server/http/streams/event-streams.ts';
import { localCounter } from '../../../../src/server/http/limits/counter.ts';
import { bounded } from '../../../../src/server/http/limits/load.ts';
import { RateLimits } from '../../../../src/server/http/limits/rate-limits.ts';
import { OpenStreams } from '../../../../src/server/http/streams/open-streams.ts';
import { RequestIds } from '../../../../src/server/http/request-id.ts';
import { createRefuser } from '../../../../src/server/http/send.ts';
import type { AppOptions } from '../../../support/app.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';
import { serve } from '../serve-handler.ts';

async function start(t: TestContext, options: AppOptions = {}) {
  const site = await startSite(options);
  const { url } = await serve(t, site.handler);
  const responses = new EventEmitter();
  const send: Fetch = (...call) => fetch(...call).finally(() => responses.emit('response'));
  const client = new Client({ server: url, fetch: send });
  /** Resolves when the stream that `next` has just requested is open. */
  const opened = () => once(responses, 'response');
  /** The next events of a stream, up to a number of them. */
  const next = async (count: number, watch: WatchOptions = {}) => {
    const found: Event[] = [];
    for await (const event of client.watch(watch)) if (found.push(event) >= count) break;
    return found;
  };
  const list = async (query = '') => (await site.get<Event[]>(`/events${query}`)).body;
  return { ...site, url, client, next, opened, list };
}

const typesOf = (events: readonly Event[]) => events.map(({ type }) => type);
const idsOf = (events: readonly { readonly id: string }[]) => events.map(({ id }) => id);

describe('GET /api/v1/events', () => {
  it('GET /events lists events oldest first, with the same IDs as the audit log', async (t) => {
    const { give, list, get } = await start(t);
    const { id } = await give({ network: 'default', vm_id: 'vm-1', hostname: 'web' });
    await give({ network: 'default', vm_id: 'vm-2' });
    const events = await list();
    assert.deepEqual(events[0], {
      id: events[0]?.id,
      type: 'ip_allocated',
      timestamp: '2026-01-02T03:04:05.678Z',
      resource: '172.16.0.2',
      network_id: 'default',
      vrf: 'default',
      user: 'anonymous',
      request_id: events[0]?.request_id,
      data: { id, ip: '172.16.0.2', vm_id: 'vm-1', nic: '', hostname: 'web' },
    });
    const { body: audit } = await get<AuditEntry[]>('/audit');
    assert.deepEqual(idsOf(events), idsOf(audit).reverse());
  });

  it('a client can resume the event stream after any event ID, even between two events of the same bulk request', async (t) => {
    const { post, next, opened, list } = await start(t);
    const first = next(7);
    await opened();
    for (const [bulk, size] of [3, 1, 3].entries()) {
      const requests = Array.from({ length: size }, (_, n) => ({
        network: 'default',
        vm_id: `vm-${bulk}-${n}`,
      }));
      assert.equal((await post('/allocations/bulk', { requests, atomic: true })).status, 200);
    }
    const all = await first;
    assert.deepEqual(all, await list());
    for (const [index, { id }] of all.entries()) {
      if (index === all.length - 1) break;
      assert.deepEqual(await next(all.length - 1 - index, { after: id }), all.slice(index + 1), `after ${id}`);
      assert.deepEqual(await list(`?after=${id}`), all.slice(index + 1));
    }
  });

  it('an event stream sends no event twice if new events arrive while it replays past ones', async () => {
    const site = await startSite();
    const streams = new EventStreams(site.events, new CallerIds(site), new OpenStreams());
    const scope = { actor: 'a', requestId: 'r' };
    const opened = [await streams.open(scope, {}, undefined)];
    for (let n = 0; n < 10; n++) {
      await site.give({ network: 'default', vm_id: `vm-${n}` });
      opened.push(await streams.open(scope, {}, { since: 0 }));
    }
    await site.give({ network: 'default', vm_id: 'last' });
    const all = idsOf((await site.get<Event[]>('/events')).body);
    for (const stream of opened) {
      let text = '';
      for await (const chunk of stream) if ((text += String(chunk)).includes('"last"')) break;
      const sent = [...text.matchAll(/^id: (.+)\ndata/gm)].map(([, id]) => id);
      assert.deepEqual(sent, all);
    }
  });

  it('the event list and the event stream can both be filtered by type, network, VRF, and tenant', async (t) => {
    const { give, add, reducers, list, next } = await start(t);
    const { id: network } = await add('10.1.0.0/24', { vrf: 'blue', name: 'vms' });
    const setup = { at: 0, actor: 'setup', request_id: 's' };
    reducers.apply({ ...setup, type: 'tenant_set', name: 'acme', vrfs: [['blue', 0]], networks: [] } as never);
    await give({ network, vm_id: 'vm-1' });
    await give({ network: 'default', vm_id: 'vm-2' });
    const ofBlue = ['network_added', 'ip_allocated'];
    const cases: [WatchOptions, string[]][] = [
      [{}, [...ofBlue, 'ip_allocated']],
      [{ network }, ofBlue],
      [{ network: 'vms' }, ofBlue],
      [{ vrf: 'blue' }, ofBlue],
      [{ vrf: 'default' }, ['ip_allocated']],
      [{ tenant: 'acme' }, ofBlue],
      [{ tenant: 'other' }, []],
      [{ type: 'network_added,ip_released' }, ['network_added']],
      [{ type: 'ip_allocated', tenant: 'acme' }, ['ip_allocated']],
    ];
    for (const [filter, expected] of cases) {
      const query = new URLSearchParams({ ...filter } as Record<string, string>).toString();
      assert.deepEqual(typesOf(await list(`?${query}`)), expected, query);
      if (expected.length === 0) continue;
      const streamed = await next(expected.length, { ...filter, since: '2026-01-01' });
      assert.deepEqual(typesOf(streamed), expected, `stream of ${query}`);
    }
  });

  it('an event stream filtered by network name keeps following that network after another network takes the name', async (t) => {
    const { give, add, patch, url } = await start(t);
    const watch = async (network: string) => {
      const { body } = await fetch(`${url}/api/v1/events?network=vms`, { headers: { Accept: 'text/event-stream' } });
      const reader = (body ?? assert.fail()).pipeThrough(new TextDecoderStream()).getReader();
      return { network, reader, text: '' };
    };
    const first = await watch((await add('10.1.0.0/24', { name: 'vms' })).id);
    await patch(`/networks/${first.network}`, { name: 'old' });
    const second = await watch((await add('10.2.0.0/24', { name: 'vms' })).id);
    for (const vm_id of ['vm-1', 'vm-2', 'vm-3']) {
      for (const { network } of [second, first]) await give({ network, vm_id });
      // Equal streams are put together after each turn.
      for (const each of [first, second]) {
        while (!each.text.includes(vm_id)) each.text += (await each.reader.read()).value ?? assert.fail();
      }
    }
    assert.doesNotMatch(first.text, /10\.2\.0\./);
    assert.doesNotMatch(second.text, /10\.1\.0\./);
    for (const { reader } of [first, second]) await reader.cancel();
  });

  it('GET /events refuses an unknown event type, an unknown network, or an invalid event ID to resume from', async (t) => {
    const { api } = await start(t);
    const get = (query: string, headers = {}) => api.get(`/api/v1/events${query}`).set(headers);
    const stream = { Accept: 'text/event-stream' };
    assertError(await get('?type=ip_eaten'), 400, 'invalid_request', 'type');
    assertError(await get('?after=x'), 400, 'invalid_request', 'after');
    assertError(await get('', { 'Last-Event-ID': 'x' }), 400, 'invalid_request', 'Last-Event-ID');
    assertError(await get('?network=nowhere', stream), 404, 'network_not_found');
    assertError(await get('?after=1000', stream), 410, 'position_gone');
    assertError(await get('?after=1000'), 410, 'position_gone');
  });

  it('a tenant that watches the event stream receives only the events of its own networks', async (t) => {
    const identify: AppOptions['identify'] = (request, id) => ({
      ...anonymous(request, id),
      ...(request.headers['x-actor'] === 'acme' && { tenant: 'acme' }),
    });
    const { give, add, reducers, url, next, opened } = await start(t, { identify });
    const blue = await add('10.1.0.0/24', { vrf: 'blue' });
    const setup = { at: 0, actor: 'setup', request_id: 's' };
    reducers.apply({ ...setup, type: 'tenant_set', name: 'acme', vrfs: [['blue', 0]], networks: [] } as never);
    const acme = new Client({ server: url, actor: 'acme' });
    const seen: Event[] = [];
    const live = (async () => {
      for await (const event of acme.watch({ since: '2026-01-01' })) if (seen.push(event) >= 4) break;
    })();
    const others = next(6);
    await opened();
    for (const n of [1, 2, 3]) {
      await give({ network: 'default', vm_id: `secret-${n}` });
      await give({ network: blue.id, vm_id: `vm-${n}` });
    }
    await Promise.all([live, others]);
    assert.deepEqual(
      seen.map(({ resource }) => resource),
      ['10.1.0.0/24', '10.1.0.1', '10.1.0.2', '10.1.0.3'],
    );
  });

  it('the server ends all event streams when it stops, so that clients reconnect to another node', async (t) => {
    const { url, feed } = await start(t);
    const headers = { Accept: 'text/event-stream' };
    const live = await fetch(`${url}/api/v1/events`, { headers });
    const reading = await fetch(`${url}/api/v1/events`, { headers });
    feed.close();
    assert.match(await live.text(), /^retry: 2000\n/);
    assert.match(await reading.text(), /^retry: 2000\n/);
  });

  it('an open event stream does not count against the limit on concurrent requests, so it cannot keep other requests out', async (t) => {
    const { handler } = await startSite();
    const bounds = { active: 1, queued: 1, waitMs: 100 };
    const { url } = await serve(t, bounded(handler, createRefuser(new RequestIds()), bounds));
    const stream = await fetch(`${url}/api/v1/events`, { headers: { Accept: 'text/event-stream' } });
    const { status } = await fetch(`${url}/api/v1/networks`);
    await stream.body?.cancel();
    assert.equal(status, 200);
  });

  it('the server limits how many event streams one caller may open, so that other callers can still open theirs', async (t) => {
    const tokens = new TokenTable();
    const limits = new RateLimits({ quotas: {}, counter: localCounter({}), proxies: [], tokens });
    const identify: AppOptions['identify'] = (request, id) => ({ ...anonymous(request, id), role: 'auditor' });
    const { url } = await start(t, { tokens, limits, identify });
    const open = (actor: string) =>
      fetch(`${url}/api/v1/events`, { headers: { Accept: 'text/event-stream', 'X-Actor': actor } });
    const streams = await Promise.all(Array.from({ length: 128 }, () => open('greedy')));
    assert.ok(streams.every(({ status }) => status === 200));
    const refused = await open('greedy');
    assert.deepEqual([refused.status, refused.headers.get('retry-after')], [429, '2']);
    streams.push(await open('modest'));
    assert.equal(streams.at(-1)?.status, 200);
    for (const { body } of streams) await body?.cancel();
  });

  it('a node at its limit of open event streams rejects another one, and accepts it as soon as a stream closes', async (t) => {
    const site = await startSite();
    const streams = new EventStreams(site.events, new CallerIds(site), new OpenStreams({ all: 2, each: 1 }));
    const open = () => streams.open({ actor: 'a', requestId: 'r' }, {}, undefined);
    const first = await open();
    const second = await open();
    t.after(() => second.destroy());
    await assert.rejects(open(), { code: 'overloaded' });
    first.destroy();
    await once(first, 'close');
    (await open()).destroy();
  });

  it("the server closes a client's event stream within 5 seconds after the client's token is revoked", async (t) => {
    t.mock.timers.enable({ apis: ['setInterval'] });
    t.after(() => t.mock.timers.reset()); // before the server closes, which needs a real interval
    const { url, post, tokens } = await start(t);
    const admin = { name: 'root', role: 'admin', secret: 'r'.repeat(32) };
    await post('/tokens', admin);
    const headers = { Authorization: `Bearer ${admin.secret}` };
    const spy = { name: 'spy', role: 'auditor', secret: 's'.repeat(32) };
    await fetch(`${url}/api/v1/tokens`, {
      method: 'POST',
      headers: { ...headers, 'Content-Type': 'application/json' },
      body: JSON.stringify(spy),
    });
    const open = (secret: string) =>
      fetch(`${url}/api/v1/events`, { headers: { Authorization: `Bearer ${secret}`, Accept: 'text/event-stream' } });
    const other = await open(admin.secret);
    const stream = await open(spy.secret);
    await tokens.revoke({ actor: 'root', requestId: 'r', role: 'admin' }, 'spy');
    t.mock.timers.tick(5000);
    await assert.rejects(stream.text());
    await other.body?.cancel();
  });
});
