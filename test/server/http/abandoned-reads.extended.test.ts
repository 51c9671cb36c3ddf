import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { parseCidr } from '../../../src/base/net/cidr.ts';
import { TimeSlicer } from '../../../src/base/timing/time-slicer.ts';
import { createTestApp } from '../../support/app.ts';
import { call } from '../../support/requests.ts';
import { serve } from './serve-handler.ts';

const SCOPE = { actor: 'test', requestId: 'test' };

async function start() {
  const app = await createTestApp({ hasNetbox: true });
  await app.networks.add(SCOPE, { cidr: parseCidr('10.1.0.0/24') }, 'lan');
  for (const vm_id of ['a', 'b', 'c']) {
    await app.allocations.allocate(SCOPE, { network: 'lan', owner: { vm_id, nic: '' }, attributes: {} });
  }
  return app;
}

/** Sends a request whose every step is a slice, and disconnects during its first pause. Returns the outcome of each pause. */
async function leaveDuring(t: TestContext, app: Awaited<ReturnType<typeof start>>, request: string): Promise<string[]> {
  let handled;
  let closed;
  const { url } = await serve(t, (incoming, response) => {
    closed = once(response, 'close');
    handled = app.koa().callback()(incoming, response);
  });
  const client = connect(Number(new URL(url).port), '127.0.0.1');
  const outcomes: string[] = [];
  const pause = Reflect.get(TimeSlicer.prototype, 'pause');
  t.mock.method(TimeSlicer.prototype, 'isDue', () => true);
  t.mock.method(TimeSlicer.prototype, 'pause', async function (this: TimeSlicer) {
    client.destroy();
    await closed;
    const index = outcomes.push('stopped') - 1;
    await pause.call(this);
    outcomes[index] = 'continued';
  });
  client.on('data', () => client.destroy()).write(request);
  await once(client, 'close');
  await handled;
  return outcomes;
}

function post(path: string, value: object): string {
  const body = JSON.stringify(value);
  return call('POST', path, `Content-Type: application/json\r\nContent-Length: ${body.length}\r\n`) + body;
}

describe('when its client leaves', () => {
  for (const path of [
    '/api/v1/allocations',
    '/api/v1/audit',
    '/api/v1/check',
    '/api/v1/events',
    '/api/v1/networks',
    '/api/v1/networks/lan/addresses?sort=vm',
    '/api/v1/networks/lan/usage',
    '/api/v1/recommendations',
    '/api/v1/report',
    '/api/v1/search?q=lan',
    '/api/v1/usage?by=vrf',
    '/api/v1/verify',
    '/api/v1/vms?sort=name',
    '/netbox/api/ipam/ip-addresses/?status=active',
    '/netbox/api/ipam/ip-addresses/2/',
  ]) {
    it(`the server cancels a long-running GET ${path} when the client disconnects`, async (t) => {
      const app = await start();
      assert.deepEqual(await leaveDuring(t, app, call('GET', path)), ['stopped']);
      assert.deepEqual(
        app.log.filter(({ level }) => level === 'error'),
        [],
      );
    });
  }

  const allocations = ['10.1.0.8', '10.1.0.9'].map((ip) => ({ ip }));
  const plan = { container: '10.2.0.0/16', requirements: [{ name: 'web', prefix_length: 24, count: 4 }] };

  for (const [path, body] of [
    ['/api/v1/import?dry_run=true', { allocations }],
    ['/api/v1/plans', plan],
  ] as const) {
    it(`a long-running POST ${path} stops when the client disconnects, and an address can still be allocated afterward`, async (t) => {
      const app = await start();
      const outcomes = await leaveDuring(t, app, post(path, body));
      assert.equal(outcomes.indexOf('stopped'), outcomes.length - 1);
      assert.ok(outcomes.length > 0);
      await app.allocations.allocate(SCOPE, {
        network: 'lan',
        ip: '10.1.0.8',
        owner: { vm_id: 'd', nic: '' },
        attributes: {},
      });
    });
  }

  for (const [path, body] of [
    ['/api/v1/import', { allocations }],
    ['/api/v1/plans?save=true', plan],
  ] as const) {
    it(`the server keeps working on a long-running POST ${path} after the client has disconnected`, async (t) => {
      assert.deepEqual([...new Set(await leaveDuring(t, await start(), post(path, body)))], ['continued']);
    });
  }

  it('a change is applied completely even if the client disconnects', async (t) => {
    const app = await start();
    const body = [{ address: '10.1.0.8' }, { address: '10.1.0.9' }];
    const outcomes = await leaveDuring(t, app, post('/netbox/api/ipam/ip-addresses/', body));
    assert.deepEqual([...new Set(outcomes)], ['continued']);
    assert.equal(app.pool.network('lan').count, 5);
  });
});
