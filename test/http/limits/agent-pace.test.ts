import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { paceAgents } from '../../../src/http/limits/agent-pace.ts';

function start() {
  const served = [];
  const handler = paceAgents(({ name }) => served.push(name));
  const send = (name, response = {}) => {
    const [method, path] = name.split(' ');
    return handler({ name, method, url: `/api/v1/hosts/${path}` }, response);
  };
  return { served, send };
}

describe('paceAgents', () => {
  it('serves a start at once, and one report or feed in each turn of the event loop', async () => {
    const { served, send } = start();
    const paced = ['PUT hv1', 'GET hv1/feed', 'POST hv2/feed'];
    const urgent = ['PUT hv1/vms/feed', 'GET hv1/vms/feed', 'GET hv1'];
    for (const name of [...paced, ...urgent]) send(name);
    assert.deepEqual(served.splice(0), urgent);
    for (const name of paced) {
      while (served.length === 0) await turn();
      assert.deepEqual(served.splice(0), [name]);
    }
  });

  it('skips a request whose client has left', async () => {
    const { served, send } = start();
    await Promise.all([send('PUT hv1', { destroyed: true }), send('PUT hv2')]);
    assert.deepEqual(served, ['PUT hv2']);
  });

  it('serves few, but some, while another arrives in every turn', async () => {
    const { served, send } = start();
    const sent = [];
    for (; sent.length < 200; await turn()) sent.push(send('PUT hv1'));
    assert.ok(served.length > 0 && served.length < 10, String(served.length));
    await Promise.all(sent);
  });
});
