import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import Router, { type RouterMiddleware } from '@koa/router';
import { CLUSTER_ENDPOINTS, listEndpoints, NODE_ENDPOINTS } from '../../../src/api/endpoints.ts';
import { RouteGroups } from '../../../src/server/http/route-groups.ts';

const ENDPOINTS = listEndpoints({ ...NODE_ENDPOINTS, ...CLUSTER_ENDPOINTS });

function routers() {
  const groups = new RouteGroups();
  const single = new Router({ sensitive: true });
  for (const { id, method, path } of ENDPOINTS) {
    const note: RouterMiddleware = (ctx, next) => {
      (ctx.state.calls as unknown[]).push([id, ctx.params]);
      return next();
    };
    groups.add(method, path, note);
    single.register(path.replaceAll(/\{(\w+)\}/g, ':$1'), [method], note);
  }
  return { grouped: groups.routes(), single: single.routes() };
}

async function route(middleware: (ctx: never, next: () => Promise<void>) => unknown, method: string, path: string) {
  const ctx = { method, path, request: {}, state: { calls: [] }, matched: [] as Router['stack'], router: new Router() };
  await middleware(ctx as never, () => Promise.resolve());
  const found = { calls: ctx.state.calls, methods: ctx.matched.flatMap(({ methods }) => methods) };
  return { found, compared: ctx.router.stack.length };
}

describe('http.RouteGroups', () => {
  it('the optimized HTTP router, which indexes routes by path, matches the same routes as a router that tries every route', async () => {
    const { grouped, single } = routers();
    for (const { method, path } of ENDPOINTS) {
      const filled = ['10.0.0.0%2F24', 'release', '', 'a/b'].map((value) => path.replaceAll(/\{\w+\}/g, value));
      for (const sent of new Set(filled.flatMap((one) => [one, `${one}/`, `${one}//`, `/${one}`]))) {
        assert.deepEqual((await route(grouped, method, sent)).found, (await route(single, method, sent)).found, sent);
      }
    }
  });

  it('the HTTP router compares at most ten route patterns to dispatch POST /allocations or PUT /hosts/{host}/vms/{vm_id}', async () => {
    const { grouped } = routers();
    for (const [method, path] of [
      ['POST', '/api/v1/allocations'],
      ['PUT', '/api/v1/hosts/hv1/vms/web'],
    ] as const) {
      const { found, compared } = await route(grouped, method, path);
      assert.equal(found.calls.length, 1);
      assert.ok(compared <= 10, `${path}: ${compared}`);
    }
  });

  it('the HTTP router refuses to register a route that has a parameter directly after /api/v1', () => {
    assert.throws(() => new RouteGroups().add('get', '/api/v1/{kind}', () => undefined), /must not be a parameter/);
  });
});
