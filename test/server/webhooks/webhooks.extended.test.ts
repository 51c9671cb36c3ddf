import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import type { AuditEntry } from '../../../src/api/schemas/history.ts';
import type { FailedEvent, NewWebhook, Resent, Webhook, WebhookTest } from '../../../src/api/schemas/webhooks.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { closedUrl } from '../http/serve-handler.ts';
import type { AppOptions, TestApp } from '../../support/app.ts';
import { assertError } from '../../support/error-response.ts';
import { SCOPE } from '../../support/service.ts';
import { seededRandom, startSite } from '../../support/site.ts';
import { SECRET, startReceiver } from './receiver.ts';

async function start(t: TestContext, options: AppOptions = {}) {
  const site = await startSite({ webhookAllow: ['127.0.0.1'], ...options });
  site.deliveries.start();
  t.after(() => site.deliveries.close());
  const hook = async (url: string, more: object = {}) => {
    const response = await site.post<NewWebhook>('/webhooks', { url, secret: SECRET, ...more });
    assert.equal(response.status, 201, response.text);
    return response.body;
  };
  return { ...site, hook };
}

/** A site whose deliveries have not started. */
async function startStopped(t: TestContext) {
  const store = new MemoryStore();
  const site = await startSite({ webhookAllow: ['127.0.0.1'], store });
  t.after(() => site.deliveries.close());
  return { ...site, store };
}

/** Resolves at the next event of a type. */
function committed(feed: TestApp['feed'], wanted: string): Promise<void> {
  return new Promise((resolve) => {
    feed.subscribe({
      name: 'test',
      receive: ({ events }) => {
        if (events.some(({ type }) => type === wanted)) resolve();
      },
    });
  });
}

// Concurrent, because each test waits for the timers of deliveries and retries.
describe('webhooks', { concurrency: true }, () => {
  it('a new webhook gets each later event, signed, with the same content as the event stream', async (t) => {
    const { give, hook, get } = await start(t);
    const { url, received, until } = await startReceiver(t);
    await give({ network: 'default', vm_id: 'before' });
    await hook(url, { types: ['ip_allocated'] });
    await give({ network: 'default', vm_id: 'vm-1' });
    await give({ network: 'default', vm_id: 'vm-2' });
    await until(() => received.length >= 2);
    const { body: events } = await get<object[]>('/events?type=ip_allocated');
    assert.deepEqual(received, events.slice(1));
  });

  it('a webhook is notified of a new proposal, so that approvers learn of it', async (t) => {
    const { hook, post, remove } = await start(t);
    const { url, received, until } = await startReceiver(t);
    await hook(url, { types: ['proposal_made'] });
    await post('/policies', { name: 'purges', kind: 'purge_network', approvals: 'one' });
    await remove('/networks/default?purge=true').expect(409);
    await until(() => received.length >= 1);
    assert.match(JSON.stringify(received), /Delete the network default/);
  });

  it("a webhook's secret appears neither in the list, nor in the audit log, nor in events", async (t) => {
    const { hook, get, remove } = await start(t);
    const { url } = await startReceiver(t);
    const { id, secret } = await hook(url);
    assert.equal(secret, SECRET);
    const { text, body } = await get<Webhook[]>('/webhooks');
    assert.deepEqual([body[0]?.id, body[0]?.url, body[0]?.types], [id, url, null]);
    const audit = await get<AuditEntry[]>('/audit?details=object');
    const events = await get('/events');
    assert.equal(audit.body[0]?.action, 'webhook_added');
    for (const shown of [text, audit.text, events.text]) assert.ok(!shown.includes(SECRET.slice(6, 20)), shown);
    // Its path may be a secret too.
    assert.equal(audit.body[0].resource, new URL(url).origin);
    for (const shown of [audit.text, events.text]) assert.ok(!shown.includes('/hook'), shown);
    assert.equal((await remove(`/webhooks/${id}`)).status, 204);
    assertError(await remove(`/webhooks/${id}`), 404, 'webhook_not_found');
  });

  it("if a webhook's receiver refuses a network's event, that network's later events wait in order, while other networks' events are sent", async (t) => {
    const { give, add, hook } = await start(t);
    const other = await add('10.1.0.0/24');
    let refusals = 0;
    let others = 0;
    const { url, received, until } = await startReceiver(t, (event, response) => {
      if (event.network_id === other.id) others++;
      // At least twice, and until all events of the other network have arrived.
      const isRefused = event.network_id === 'default' && (refusals < 2 || others < 3);
      if (isRefused) refusals++;
      response.writeHead(isRefused ? 500 : 200).end();
    });
    await hook(url, { types: ['ip_allocated'] });
    for (const n of [1, 2, 3]) {
      await give({ network: 'default', vm_id: `vm-${n}` });
      await give({ network: other.id, vm_id: `vm-${n}` });
    }
    await until(() => received.length >= refusals + 6);
    const of = (network: string) =>
      received.filter((each) => each.network_id === network).map(({ resource }) => resource);
    const first = '172.16.0.2';
    const second = '172.16.0.3';
    const third = '172.16.0.4';
    assert.deepEqual(of('default'), [...Array(refusals + 1).fill(first), second, third]);
    assert.deepEqual(of(other.id), ['10.1.0.1', '10.1.0.2', '10.1.0.3']);
    const last = received.findLastIndex((each) => each.network_id === other.id);
    assert.ok(last < received.findLastIndex((each) => each.resource === first), 'the other network did not wait');
  });

  it('after a day of failed deliveries, a webhook event is listed as failed, and can be resent on request', async (t) => {
    const { give, hook, pass, get, post, feed } = await start(t);
    let isDown = true;
    const { url, received, until } = await startReceiver(t, (_, response) =>
      response.writeHead(isDown ? 503 : 200).end(),
    );
    const { id } = await hook(url, { types: ['ip_allocated'] });
    await give({ network: 'default', vm_id: 'vm-1' });
    await until(() => received.length >= 2);
    assert.equal((await get<Webhook[]>('/webhooks')).body[0]?.problem, 'it responded with 503');
    assert.deepEqual((await get<FailedEvent[]>(`/webhooks/${id}/failed`)).body, []);
    const givenUp = committed(feed, 'webhook_failed');
    pass(25 * 3_600_000);
    await givenUp;
    const failed = async () => (await get<FailedEvent[]>(`/webhooks/${id}/failed`)).body;
    assert.deepEqual(
      [(await failed())[0]?.id, (await failed())[0]?.reason],
      [received[0]?.id, 'it responded with 503'],
    );
    const resend = async () => (await post<Resent>(`/webhooks/${id}/resend`)).body;
    assert.deepEqual(await resend(), { sent: 0, left: 1, problem: 'it responded with 503' });
    isDown = false;
    assert.deepEqual(await resend(), { sent: 1, left: 0, problem: null });
    assert.deepEqual(received.at(-1), received[0]);
  });

  it('the webhook-id header stays the same when a message is retried, but differs between two ippool installations', async (t) => {
    let refusals = 1;
    const { url, received, messageIds, until } = await startReceiver(t, (_, response) =>
      response.writeHead(refusals-- > 0 ? 500 : 204).end(),
    );
    for (const seed of [1, 2]) {
      const { give, hook } = await start(t, { random: seededRandom(seed) });
      await hook(url, { types: ['ip_allocated'] });
      await give({ network: 'default', vm_id: 'vm-1' });
    }
    await until(() => received.length >= 3);
    assert.deepEqual([new Set(received.map(({ id }) => id)).size, new Set(messageIds).size], [1, 2]);
  });

  it("a webhook's deliveries pause when the receiver answers 410 Gone, and resume when the event is resent", async (t) => {
    const { give, hook, get, post, feed } = await start(t);
    let status = 410;
    const { url, received, until } = await startReceiver(t, (_, response) => response.writeHead(status).end());
    const { id } = await hook(url, { types: ['ip_allocated'] });
    const paused = committed(feed, 'webhook_advanced');
    for (const vm_id of ['vm-1', 'vm-2']) await give({ network: 'default', vm_id });
    await Promise.race([paused, until(() => received.length > 1)]);
    assert.match((await get<Webhook[]>('/webhooks')).body[0]?.problem ?? '', /^paused/);
    status = 204;
    assert.deepEqual((await post<Resent>(`/webhooks/${id}/resend`)).body, { sent: 1, left: 0, problem: null });
    await until(() => received.length >= 3);
    assert.deepEqual(
      received.map(({ resource }) => resource),
      ['172.16.0.2', '172.16.0.2', '172.16.0.3'],
    );
  });

  for (const [after, what] of [
    ['900000', 'is not in the history'],
    ['0000000000000009-0', 'is from another store'],
  ]) {
    it(`a webhook sends the events that it may have missed, and reports a gap, if the ID of its last delivered event ${what}`, async (t) => {
      const { give, get, post, pass, clock, webhooks, deliveries, store } = await startStopped(t);
      const { url, received, until } = await startReceiver(t);
      const { webhook } = (await webhooks.add(SCOPE, { url, secret: SECRET, types: ['ip_allocated'] })).added;
      await give({ network: 'default', vm_id: 'delivered' });
      pass(1000);
      await store.commit([{ type: 'webhook_advanced', at: clock.now, webhook, after, after_at: clock.now }]);
      const missed = await give({ network: 'default', vm_id: 'missed' });
      deliveries.start();
      await until(() => received.length >= 1);
      assert.equal(received[0]?.resource, missed.ip);
      const { body } = await get<FailedEvent[]>(`/webhooks/${webhook}/failed`);
      assert.deepEqual(
        body.map(({ id }) => id),
        [`gap-after-${after}`],
      );
      assert.deepEqual((await post<Resent>(`/webhooks/${webhook}/resend`)).body, { sent: 0, left: 0, problem: null });
    });
  }

  it("resending a failed webhook event sends nothing if the event's ID now belongs to a different, newer event", async (t) => {
    const { webhooks, events, give, post, pass } = await startStopped(t);
    const { url } = await startReceiver(t);
    const { webhook } = (await webhooks.add(SCOPE, { url, secret: SECRET })).added;
    for (const id of ['2', '4']) await webhooks.fail(webhook, id, { reason: 'in another store' });
    pass(1000);
    await give({ network: 'default', vm_id: 'vm-1' });
    assert.equal(events.newest(), '4');
    assert.deepEqual((await post<Resent>(`/webhooks/${webhook}/resend`)).body, { sent: 0, left: 0, problem: null });
  });

  it('if webhook deliveries repeatedly fail to start because events cannot be read, the warning is logged only once', async (t) => {
    const { webhooks, deliveries, events, log } = await startStopped(t);
    await webhooks.add(SCOPE, { url: await closedUrl(), secret: SECRET });
    await new Promise<void>((resolve) => {
      let polls = 0;
      t.mock.method(events, 'begin', () => {
        if (++polls === 3) resolve();
        return Promise.reject(new Error('the disk is away'));
      });
      deliveries.start();
    });
    assert.deepEqual(
      log.map(({ level, facts }) => [level, String(facts.err)]),
      [['warn', 'Error: the disk is away']],
    );
  });

  it('at most 50 webhooks can exist', async (t) => {
    const { webhooks, post } = await startStopped(t);
    const url = await closedUrl();
    for (let n = 0; n < 50; n++) await webhooks.add(SCOPE, { url: `${url}/${n}`, secret: SECRET });
    assertError(await post('/webhooks', { url }), 409, 'quota_exceeded');
  });

  it('a hanging webhook does not delay an allocation', async (t) => {
    const { give, hook } = await start(t);
    const hanging: ServerResponse[] = [];
    const { url, received, until } = await startReceiver(t, (_, response) => hanging.push(response));
    await hook(url);
    await give({ network: 'default', vm_id: 'first' });
    await until(() => received.length >= 1);
    for (let n = 0; n < 5; n++) await give({ network: 'default', vm_id: `vm-${n}` });
    assert.equal(hanging[0]?.closed, false, 'the first message still awaits its response');
  });

  it('a webhook can be tested with a ping', async (t) => {
    const { hook, post } = await start(t);
    const { url, received } = await startReceiver(t);
    const { id } = await hook(url, { types: ['ip_allocated'] });
    const test = async (webhook: string) => (await post<WebhookTest>(`/webhooks/${webhook}/test`)).body;
    assert.deepEqual(await test(id), { delivered: true, problem: null });
    assert.equal(received[0]?.type, 'ping');
    const { id: wrong } = await hook(await closedUrl(), { types: ['ip_allocated'] });
    assert.match((await test(wrong)).problem ?? '', /ECONNREFUSED/);
  });

  it('adding a webhook is refused if its URL or secret is invalid, or if the URL is already registered with another secret', async (t) => {
    const { hook, post } = await start(t);
    const { url } = await startReceiver(t);
    await hook(url);
    await hook(url);
    assertError(await post('/webhooks', { url }), 409, 'webhook_exists', 'url');
    for (const wrong of ['ftp://example.com/', 'https://', 'https://a:b@example.com/']) {
      assertError(await post('/webhooks', { url: wrong }), 400, 'invalid_request', 'url');
    }
    assertError(await post('/webhooks', { url, secret: 'short' }), 400, 'invalid_request', 'secret');
  });
});

describe('webhooks of a busy service', () => {
  it('the server sends at most one webhook message per event loop iteration while it is busy, and delivers the backlog once it is idle', async (t) => {
    const load = { idle: 0, active: 0, utilization: 0.9 };
    let turns = 0;
    // A turn begins with a comparison of two measurements.
    t.mock.method(performance, 'eventLoopUtilization', (later?: object) => {
      if (later) turns++;
      return load;
    });
    const { post, hook } = await start(t);
    const { url, received, until } = await startReceiver(t);
    await hook(url, { types: ['ip_allocated'] });
    const requests = Array.from({ length: 60 }, (_, n) => ({ network: 'default', vm_id: `vm-${n}` }));
    assert.equal((await post('/allocations/bulk', { requests })).status, 200);
    await until(() => received.length >= 5);
    assert.ok(received.length <= turns, `${received.length} messages in ${turns} turns`);
    load.utilization = 0;
    await until(() => received.length >= 60);
  });
});
