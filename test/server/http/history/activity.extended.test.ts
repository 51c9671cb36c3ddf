import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { describe, it, type TestContext } from 'node:test';
import { Compile } from 'typebox/compile';
import { Activity } from '../../../../src/api/schemas/activity.ts';
import { Client, type Fetch } from '../../../../src/client/client.ts';
import { anonymous } from '../../../../src/server/http/access.ts';
import { CallerIds } from '../../../../src/server/http/caller-ids.ts';
import { ActivityStreams } from '../../../../src/server/http/streams/activity-streams.ts';
import { OpenStreams } from '../../../../src/server/http/streams/open-streams.ts';
import type { Scope } from '../../../../src/core/engine/scope/scope.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';
import { serve } from '../serve-handler.ts';
import { createTestApp } from '../../../support/app.ts';
import { settled } from '../../../support/manual-store.ts';
import { requestOf, SCOPE } from '../../../support/service.ts';

/** By the header X-Actor. */
const CALLERS: Readonly<Record<string, Partial<Scope>>> = {
  auditor: { role: 'auditor' },
  viewer: { role: 'viewer' },
  acme: { role: 'operator', tenant: 'acme' },
  'hv-7': { role: 'allocator', host: 'hv-7' },
};
const SCHEMA = Compile(Activity);

async function start(t: TestContext) {
  const site = await startSite({
    cidr: '10.0.0.0/16',
    identify: (request, id) => ({ ...anonymous(request, id), ...CALLERS[String(request.headers['x-actor'])] }),
  });
  const { url } = await serve(t, site.handler);
  /** Resolves when the stream is open. @returns reads messages until they have counted so many events */
  const watch = async (actor: string) => {
    const opened = new EventEmitter();
    const send: Fetch = (...call) => fetch(...call).finally(() => opened.emit('response'));
    const stream = new Client({ server: url, actor, fetch: send }).activity();
    const ahead = [stream.next()];
    await once(opened, 'response');
    return async (count: number) => {
      const messages: Activity[] = [];
      while (countOf(messages) < count) {
        const { value } = await (ahead.pop() ?? stream.next());
        assert.ok(SCHEMA.Check(value), JSON.stringify(value));
        messages.push(value);
      }
      await stream.return();
      return messages;
    };
  };
  return { ...site, url, watch };
}

const countOf = (all: readonly { readonly count: number }[]) => all.reduce((sum, { count }) => sum + count, 0);

/** The changes of several messages together: how many there are depends on the speed of the machine. */
function changesIn(messages: readonly Activity[]): Record<string, number> {
  const sums: Record<string, number> = {};
  for (const { type, network_id, count } of messages.flatMap(({ changes }) => changes)) {
    sums[`${type} ${network_id}`] = (sums[`${type} ${network_id}`] ?? 0) + count;
  }
  return sums;
}

describe('GET /api/v1/activity', () => {
  it('each message of the GET /activity stream counts recent changes by type and network, and includes up to eight of the latest events', async (t) => {
    const { add, give, get, watch } = await start(t);
    const first = await watch('auditor');
    const second = await watch('auditor');
    const { id } = await add('10.1.0.0/24');
    for (let n = 0; n < 30; n++) await give({ network: n % 3 === 0 ? id : 'default', vm_id: `vm-${n}` });
    const messages = await first(31);
    const expected = { [`network_added ${id}`]: 1, [`ip_allocated ${id}`]: 10, 'ip_allocated default': 20 };
    assert.deepEqual(changesIn(messages), expected);
    for (const { count, latest, has_more } of messages) {
      assert.deepEqual([latest?.length, has_more], [Math.min(count, 8), false]);
    }
    const { body: events } = await get<object[]>('/events');
    assert.deepEqual(messages.flatMap(({ latest }) => latest).slice(-8), events.slice(-8));
    assert.deepEqual(await second(31), messages);
  });

  it('the GET /activity stream sends at most two messages a second, even if changes happen more often', async (t) => {
    const app = await createTestApp();
    let now = 0;
    t.mock.method(performance, 'now', () => now);
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const stream = new ActivityStreams(app.events, new CallerIds(app), new OpenStreams()).open(SCOPE);
    t.after(() => stream.destroy());
    const sentAt: number[] = [];
    stream.on('data', (chunk) => String(chunk).startsWith('data:') && sentAt.push(now));
    while (now < 2000) {
      await app.allocations.allocate(SCOPE, requestOf(`vm-${now}`));
      await settled();
      now += 100;
      t.mock.timers.tick(100);
      await settled();
    }
    assert.deepEqual(sentAt, [100, 600, 1100, 1600]);
  });

  it('when more than 100 networks change at once, a message of the GET /activity stream lists 100 of the changes and sets has_more', async (t) => {
    const { post, watch } = await start(t);
    const read = await watch('auditor');
    const networks = Array.from({ length: 120 }, (_, n) => ({ cidr: `10.1.${n}.0/24` }));
    await post('/import', { networks });
    const [{ count, changes, has_more } = assert.fail()] = await read(1);
    assert.deepEqual([count, changes.length, has_more], [120, 100, true]);
  });

  it('the GET /activity stream sends each caller only the changes that the caller is permitted to read', async (t) => {
    const { add, give, post, watch } = await start(t);
    const { id: blue } = await add('10.1.0.0/24', { vrf: 'blue' });
    await post('/tenants', { name: 'acme', vrfs: ['blue'] });
    const viewer = await watch('viewer');
    const acme = await watch('acme');
    const hook = await watch('hv-7');
    const early = await watch('auditor');
    const auditor = await watch('auditor');
    await post('/tenants', { name: 'other', vrfs: ['red'] });
    await early(1); // a message for the others would be out by now
    await give({ network: 'default', vm_id: 'secret' });
    await give({ network: blue, vm_id: 'own', host: 'hv-7' });
    const ofBlue = { [`ip_allocated ${blue}`]: 1 };
    const ofDefault = { 'ip_allocated default': 1 };
    assert.deepEqual(changesIn(await auditor(3)), { 'tenant_set null': 1, ...ofBlue, ...ofDefault });
    const seen = await viewer(2);
    assert.deepEqual(changesIn(seen), { ...ofBlue, ...ofDefault });
    assert.ok(seen.every(({ count, latest }) => count > 0 && latest === undefined));
    const only = { count: 1, changes: [{ type: 'ip_allocated', network_id: blue, count: 1 }], has_more: false };
    assert.deepEqual(await hook(1), [only]);
    const [{ latest = [], ...rest } = assert.fail()] = await acme(1);
    assert.deepEqual([rest, latest.map(({ resource }) => resource)], [only, ['10.1.0.1']]);
    assert.match(latest[0]?.id ?? '', /^[\da-f]{32}$/, 'the id is encrypted');
  });

  it('GET /activity refuses a client that does not ask for text/event-stream, and ends open streams when the server stops', async (t) => {
    const { api, url, feed } = await start(t);
    assertError(await api.get('/api/v1/activity'), 400, 'invalid_request', 'Accept');
    const response = await fetch(`${url}/api/v1/activity`, { headers: { Accept: 'text/event-stream' } });
    feed.close();
    assert.equal(await response.text(), 'retry: 2000\n\n');
  });
});
