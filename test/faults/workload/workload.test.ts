import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import Router from '@koa/router';
import { OPERATIONS_BY_ID } from '../../../src/api/endpoints.ts';
import { checkEffects } from './checks/promises.ts';
import { startNode } from './node.ts';
import { operationsOn } from './operations/mix.ts';
import { runSeeds } from './suite.ts';

const READS = ['GET', 'HEAD', 'OPTIONS'];
/** It has a body, but only reads. */
const FEED = 'POST /api/v1/hosts/{host}/feed';
/** Only a node with its own etcd member and CA has these routes, and they change only tokens. */
const INVITATIONS = 'POST /api/v1/cluster/invitations';

describe('the workload', () => {
  it('the random API test uses every route that can change something', async (context) => {
    const register = context.mock.method(Router.prototype, 'register');
    const node = await startNode({ memory: true }, assert.ifError);
    await node.stop();
    const registered = register.mock.calls.flatMap(({ arguments: [path, methods] }) =>
      methods.map((method) => `${method.toUpperCase()} ${String(path).replaceAll(/:(\w+)/g, '{$1}')}`),
    );
    // Only the nodes of a cluster register the routes for its members. Routes that end in {*rest} respond with 404.
    const routes = [...registered, ...Object.keys(OPERATIONS_BY_ID)].filter(
      (route) =>
        !READS.includes(route.split(' ')[0]!) &&
        route !== FEED &&
        !route.startsWith(INVITATIONS) &&
        !route.endsWith('{*rest}'),
    );
    const drawn = operationsOn('etcd').map(({ route }) => route);
    assert.deepEqual(new Set(drawn), new Set(routes), 'add each missing route to test/faults/workload/operations');
  });

  it('the API fuzz test allows a failed request to change data only if it is an import, network deletion, or restore that reports is_incomplete', () => {
    const routes = new Set(operationsOn('etcd').map(({ route }) => route));
    const events = [{ type: 'ip_released', ip: '10.0.0.2' }];
    const acceptedWith = (details: object) =>
      [...routes].filter(
        (route) => checkEffects({ route, status: 409, body: { details }, released: [] }, events).length === 0,
      );
    assert.deepEqual(acceptedWith({}), []);
    assert.deepEqual(acceptedWith({ is_incomplete: true }).sort(), [
      'DELETE /api/v1/networks/{network}',
      'POST /api/v1/import',
      'POST /api/v1/networks/{network}/restore',
    ]);
  });

  it('a server that stores its data in a journal stays consistent through one random sequence of API requests', () =>
    runSeeds('journal', 1));
});
