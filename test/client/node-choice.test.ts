import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { NodeChoice, SIGN_OF_LIFE_MS } from '../../src/client/node-choice.ts';
import { toResponse } from '../../src/client/node-fetch.ts';

type State = 'ready' | 'not ready' | 'alone, not ready' | 'down' | 'silent';

/** Two nodes in memory. `sent` lists the requests other than probes. */
function clusterOf(states: { a: State; b: State }) {
  const sent: string[] = [];
  const probed: string[] = [];
  const choice = new NodeChoice(['https://a', 'https://b'], async (url, { method, signal }) => {
    const { hostname, pathname } = new URL(url);
    if (pathname !== '/readyz') sent.push(`${method} ${hostname}`);
    else probed.push(hostname);
    if (states[hostname] === 'silent') await new Promise((resolve) => signal?.addEventListener('abort', resolve));
    if (!states[hostname].endsWith('ready')) throw new Error(`${hostname} does not answer`);
    const statusCode = states[hostname] === 'ready' ? 200 : 503;
    const body = states[hostname].startsWith('alone') ? '{"lost_quorum":{"reached":1,"total":2}}' : '{}';
    return toResponse({ statusCode, statusMessage: '', headers: {} }, Readable.from([body], { objectMode: false }));
  });
  const send = async (method: string) => (await choice.fetch('/api', { method, headers: {} })).status;
  return { states, sent, probed, send };
}

describe('a command with several nodes', () => {
  for (const a of ['not ready', 'down', 'silent'] as const) {
    it(`a CLI command sends its change to a ready cluster node, and nothing to a node that is ${a}`, async () => {
      const { sent, send } = clusterOf({ a, b: 'ready' });
      assert.deepEqual([await send('POST'), sent], [200, ['POST b']]);
    });
  }

  for (const failure of ['not ready', 'down'] as const) {
    it(`a CLI command retries a read on a second cluster node if the first node is ${failure}`, async () => {
      const { states, sent, send } = clusterOf({ a: 'ready', b: 'ready' });
      await send('GET');
      states.a = failure;
      assert.deepEqual([await send('GET'), await send('POST')], [200, 200]);
      assert.deepEqual(sent, ['GET a', 'GET a', 'GET b', 'POST b']);
    });

    it(`a CLI command does not fail over after it has sent a write to a cluster node, even if that node is ${failure}`, async () => {
      const { states, sent, send } = clusterOf({ a: 'ready', b: 'ready' });
      await send('GET');
      states.a = failure;
      for (const method of ['POST', 'GET']) assert.notEqual(await send(method).catch(String), 200);
      assert.deepEqual(sent, ['GET a', 'POST a', 'GET a']);
    });
  }

  it('if no cluster node is ready, a CLI command probes each node once and sends its request to one that responds', async () => {
    const { states, sent, probed, send } = clusterOf({ a: 'down', b: 'not ready' });
    assert.deepEqual([await send('GET'), sent, probed], [503, ['GET b'], ['a', 'b']]);
    states.a = 'ready';
    assert.equal(await send('GET'), 200);
  });

  it('when choosing a cluster node, the CLI waits only briefly for an unresponsive node if another node reports that quorum is lost', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const { sent, probed, send } = clusterOf({ a: 'alone, not ready', b: 'silent' });
    void send('GET');
    while (probed.length < 2) await nextTurn();
    t.mock.timers.tick(SIGN_OF_LIFE_MS);
    await nextTurn();
    assert.deepEqual(sent, ['GET a']);
  });

  it("a CLI command fails with the first node's error while all cluster nodes are down, and succeeds once any node is back", async () => {
    const { states, send } = clusterOf({ a: 'down', b: 'down' });
    await assert.rejects(send('GET'), /a does not answer/);
    states.b = 'ready';
    assert.equal(await send('GET'), 200);
  });
});
