import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { MAX_WAITING, paceAgents } from '../../../../src/server/http/limits/agent-pace.ts';
import { EVERY_TURN, until } from '../../../support/until.ts';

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
  it('the server handles one status report or poll from agents per event loop turn, but does not delay their requests about a single VM', async () => {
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

  it("the server skips an agent's queued request if the agent has disconnected", async () => {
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

  it('when agents flood the server with status reports, the server throttles the reports but does not stop handling them', async () => {
    const count = await servedWithTurnsOf(0.5);
    assert.ok(count > 0 && count < 20, String(count));
  });

  it("although the server throttles agents' status reports, it keeps up with one report per event loop turn when turns take 10 ms or more", async () => {
    for (const ms of [10, 30, 100]) assert.ok((await servedWithTurnsOf(ms)) > 190);
  });

  it("when the queue that throttles agents' status reports is full, the server handles a further report at once instead of rejecting it", async () => {
    const { served, send } = start();
    const sent = Array.from({ length: MAX_WAITING }, () => send('PUT hv1', { destroyed: true }));
    send('PUT hv2');
    assert.deepEqual(served, ['PUT hv2']);
    await Promise.all(sent);
  });
});
