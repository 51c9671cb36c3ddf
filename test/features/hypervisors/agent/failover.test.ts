import assert from 'node:assert/strict';
import { addAbortSignal, PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Failover, rankNodes } from '../../../../src/features/hypervisors/agent/failover.ts';
import type { FetchResponse } from '../../../../src/client/fetch.ts';
import { toResponse } from '../../../../src/client/node-fetch.ts';

const SERVERS = ['http://a', 'http://b', 'http://c'];
const [FIRST, SECOND, THIRD] = rankNodes(SERVERS, 'hv1') as [string, string, string];
const MINUTE_MS = 60_000;

type Behavior = (signal: AbortSignal) => Promise<FetchResponse>;
const responseOf = (statusCode: number, body: PassThrough) =>
  toResponse({ statusCode, statusMessage: '', headers: {} }, body);
const answers = (status: number, code?: string) => () =>
  Promise.resolve(responseOf(status, new PassThrough().end(JSON.stringify({ code }))));
const isDown: Behavior = () => Promise.reject(new Error('refused'));
const hangs: Behavior = (signal) =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(new Error('aborted'))));
const staysOpen: Behavior = (signal) => Promise.resolve(responseOf(200, addAbortSignal(signal, new PassThrough())));

/** Three nodes in memory, which answer 200 unless `nodes` says otherwise. */
function clusterOf(t: TestContext, nodes: Record<string, Behavior>) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const asked: string[] = [];
  const failover = new Failover({
    servers: SERVERS,
    host: 'hv1',
    log: { info: () => undefined, warn: () => undefined },
    now: () => Date.now(),
    fetch: (url, { signal }) => {
      asked.push(url);
      assert.ok(signal);
      return (nodes[new URL(url).origin] ?? answers(200))(signal);
    },
  });
  const send = (signal = new AbortController().signal) =>
    failover.fetch('', { method: 'PUT', headers: { Accept: 'application/json' }, signal });
  /** Sends a request, and lets ten seconds pass. */
  const request = async () => {
    const response = send();
    response.catch(() => undefined);
    for (let seconds = 0; seconds < 10; seconds++) await nextTurn().then(() => t.mock.timers.tick(1000));
    return response;
  };
  const follow = async () => {
    const { body } = await failover.fetch('', { method: 'GET', headers: { Accept: 'application/x-ndjson' } });
    const feed = { state: 'open' };
    text(body as AsyncIterable<unknown>).then(
      () => (feed.state = 'ended'),
      () => (feed.state = 'failed'),
    );
    return feed;
  };
  return { failover, nodes, asked, send, request, follow };
}

describe('the ranking of nodes', () => {
  const hosts = Array.from({ length: 3000 }, (_, index) => `hv${index}`);

  it('the order in which agents try the cluster nodes varies by host, and every order is about equally common', () => {
    const orders = hosts.map((host) => rankNodes(SERVERS, host).join());
    const counts = [...new Set(orders)].map((order) => orders.filter((each) => each === order).length);
    assert.ok(counts.length === 6 && counts.every((count) => Math.abs(count - 500) < 75), String(counts));
  });

  it("an agent's order of preference among cluster nodes stays the same if its list of servers is reordered or extended", () => {
    for (const host of hosts.slice(0, 50)) {
      const ranked = rankNodes(['http://d', ...SERVERS.toReversed()], host);
      assert.deepEqual(
        ranked.filter((server) => server !== 'http://d'),
        rankNodes(SERVERS, host),
      );
    }
  });
});

describe('an agent with several nodes', () => {
  const FAILURES = {
    'is down': isDown,
    hangs,
    'hangs in the middle of a response': staysOpen,
    'cannot reach its database': answers(503, 'store_unavailable'),
    'is loading': answers(503, 'loading'),
    'is overloaded': answers(503, 'overloaded'),
    'is down behind a proxy': answers(502),
    'is behind a proxy that answers 404': answers(404),
    'rejects the Host header': answers(403, 'foreign_origin'),
    'refuses the token': answers(401, 'unauthorized'),
  };
  for (const [name, behavior] of Object.entries(FAILURES)) {
    it(`an agent fails over from a node that ${name}, and stays on the next node`, async (t) => {
      const { failover, asked, request } = clusterOf(t, { [FIRST]: behavior });
      assert.deepEqual([(await request()).status, (await request()).status], [200, 200]);
      assert.deepEqual([asked, failover.server], [[FIRST, SECOND, SECOND], SECOND]);
    });
  }

  for (const [code, status] of Object.entries({
    pool_exhausted: 503,
    agents_pending: 503,
    stale_request: 409,
    internal: 500,
  })) {
    it(`an agent returns a cluster node's error ${code} to the caller without trying another node`, async (t) => {
      const { asked, request } = clusterOf(t, { [FIRST]: answers(status, code) });
      assert.deepEqual([JSON.parse(await (await request()).text()), asked], [{ code }, [FIRST]]);
    });
  }

  it("if no cluster node responds, the agent's error names them all, but if one node refuses the request, the agent reports that refusal", async (t) => {
    const { nodes, request } = clusterOf(t, { [FIRST]: isDown, [SECOND]: isDown, [THIRD]: isDown });
    await assert.rejects(request(), ({ message }: Error) => SERVERS.every((server) => message.includes(server)));
    nodes[SECOND] = answers(503, 'store_unavailable');
    assert.equal((await request()).status, 503);
  });

  it('an agent retries a request while the cluster elects a leader, and succeeds after the election', async (t) => {
    const elects = () => (Date.now() < 3000 ? answers(503, 'store_unavailable') : answers(200))();
    const { request } = clusterOf(t, { [FIRST]: isDown, [SECOND]: elects, [THIRD]: elects });
    assert.equal((await request()).status, 200);
  });

  it('while the cluster elects a leader, an agent does not retry a node that has timed out', async (t) => {
    const elects = () => (Date.now() < 7000 ? answers(503, 'store_unavailable') : answers(200))();
    const { request, asked } = clusterOf(t, { [FIRST]: hangs, [SECOND]: elects, [THIRD]: elects });
    assert.equal((await request()).status, 200);
    assert.equal(asked.lastIndexOf(FIRST), 0);
  });

  it("if an agent's request is aborted while it tries a second cluster node, the next request starts at that node", async (t) => {
    const { nodes, asked, send } = clusterOf(t, { [FIRST]: isDown, [SECOND]: hangs });
    const caller = new AbortController();
    const response = send(caller.signal);
    await nextTurn();
    caller.abort();
    await assert.rejects(response);
    nodes[SECOND] = answers(200);
    await send();
    assert.deepEqual(asked, [FIRST, SECOND, SECOND]);
  });

  it('an agent that has failed over to another cluster node stays there when a late response from the former node arrives', async (t) => {
    const late = new PassThrough();
    const { failover, nodes, send } = clusterOf(t, { [FIRST]: () => Promise.resolve(responseOf(200, late)) });
    const response = send();
    nodes[FIRST] = isDown;
    await send();
    late.end();
    await response;
    assert.equal(failover.server, SECOND);
  });

  it('an agent moves its event stream to another cluster node when the current node is overloaded', async (t) => {
    const { failover, follow } = clusterOf(t, { [FIRST]: answers(503, 'overloaded'), [SECOND]: staysOpen });
    await follow();
    assert.equal(failover.server, SECOND);
  });

  it('after a failed request, an agent keeps its event stream open until another cluster node answers', async (t) => {
    const { nodes, request, follow } = clusterOf(t, { [FIRST]: staysOpen, [SECOND]: isDown, [THIRD]: isDown });
    const feed = await follow();
    nodes[FIRST] = answers(503, 'store_unavailable');
    await request();
    assert.equal(feed.state, 'open');
    nodes[THIRD] = answers(200);
    await request();
    assert.equal(feed.state, 'ended');
  });

  it('an agent stays connected to its cluster node when the list of nodes changes, and switches only if that node is removed from the list', async (t) => {
    const { failover, asked, request, follow } = clusterOf(t, { [FIRST]: staysOpen });
    failover.setServers([FIRST]);
    const feed = await follow();
    failover.setServers(['http://d', FIRST, THIRD]);
    assert.deepEqual([failover.server, feed.state], [FIRST, 'open']);
    failover.setServers([THIRD]);
    await request();
    assert.deepEqual([asked, feed.state], [[FIRST, THIRD], 'ended']);
  });

  it('a few minutes after a failover, an agent switches back to its preferred cluster node if that node has recovered', async (t) => {
    const { failover, nodes, request } = clusterOf(t, { [FIRST]: answers(503, 'loading'), [SECOND]: isDown });
    const serverAfter = async (minutes: number) => {
      t.mock.timers.tick(minutes * MINUTE_MS);
      await request();
      return failover.server;
    };
    assert.equal(await serverAfter(0), THIRD);
    nodes[SECOND] = answers(200);
    assert.deepEqual([await serverAfter(1), await serverAfter(3)], [THIRD, SECOND]);
    nodes[FIRST] = answers(200);
    assert.equal(await serverAfter(4), FIRST);
  });
});

describe('a node without a quorum', () => {
  const body = JSON.stringify({ code: 'store_unavailable', details: { lost_quorum: { reached: 1, total: 3 } } });
  const isAlone: Behavior = () => Promise.resolve(responseOf(503, new PassThrough().end(body)));

  it('if the only reachable cluster node has no quorum, an agent still sends requests to it, and only health checks to the other nodes', async (t) => {
    const { asked, request } = clusterOf(t, { [FIRST]: isDown, [SECOND]: isAlone, [THIRD]: isDown });
    assert.match(await (await request()).text(), /reaches only 1 of 3/);
    assert.deepEqual(asked.splice(0), [FIRST, SECOND, `${THIRD}/readyz`]);
    await request();
    assert.deepEqual(asked, [SECOND, `${FIRST}/readyz`, `${THIRD}/readyz`]);
  });

  it('an agent fails over from a cluster node that has lost quorum, and keeps using the node that answers', async (t) => {
    const { failover, request } = clusterOf(t, { [FIRST]: isAlone });
    assert.deepEqual([(await request()).status, failover.server], [200, SECOND]);
  });
});
