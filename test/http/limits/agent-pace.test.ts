import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { MAX_WAITING, paceAgents } from '../../../src/http/limits/agent-pace.ts';
import { EVERY_TURN, until } from '../../support/until.ts';

function start() {
  const served = [];
  const clock = { now: 0 };
  const handler = paceAgents(
    ({ name }) => served.push(name),
    () => clock.now,
  );
  const send = (name, response = {}) => {
    const [method, path] = name.split(' ');
    return handler({ name, method, url: `/api/v1/hosts/${path}` }, response);
  };
  return { served, send, clock };
}

describe('paceAgents', () => {
  it('pacing serves a VM start at once, but only one agent report or feed per event loop turn', async () => {
    const { served, send } = start();
    const paced = ['PUT hv1', 'GET hv1/feed', 'POST hv2/feed'];
    const urgent = ['PUT hv1/vms/feed', 'GET hv1/vms/feed', 'GET hv1'];
    for (const name of [...paced, ...urgent]) send(name);
    assert.deepEqual(served.splice(0), urgent);
    for (const name of paced) {
      await until(() => served.length > 0, EVERY_TURN);
      assert.deepEqual(served.splice(0), [name]);
    }
  });

  it('pacing skips an agent request whose client has disconnected', async () => {
    const { served, send } = start();
    await Promise.all([send('PUT hv1', { destroyed: true }), send('PUT hv2')]);
    assert.deepEqual(served, ['PUT hv2']);
  });

  /** How many of 200 reports are served while one arrives in each turn. */
  async function servedWithTurnsOf(ms) {
    const { served, send, clock } = start();
    const sent = [];
    for (; sent.length < 200; await turn()) {
      clock.now += ms;
      sent.push(send('PUT hv1'));
    }
    const { length } = served;
    await Promise.all(sent);
    return length;
  }

  it('pacing still serves a few agent requests during a rush of connections', async () => {
    const count = await servedWithTurnsOf(0.5);
    assert.ok(count > 0 && count < 20, String(count));
  });

  it('pacing keeps up with agent requests on a busy node', async () => {
    for (const ms of [10, 30, 100]) assert.ok((await servedWithTurnsOf(ms)) > 190);
  });

  it('pacing lets an agent request through if too many are waiting', async () => {
    const { served, send } = start();
    const sent = Array.from({ length: MAX_WAITING }, () => send('PUT hv1', { destroyed: true }));
    send('PUT hv2');
    assert.deepEqual(served, ['PUT hv2']);
    await Promise.all(sent);
  });
});
