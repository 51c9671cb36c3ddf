import type { Context, Next } from 'koa';
import { pathPrefixOf } from '../prefix.ts';
import { respondJson } from '../respond.ts';

/** Responds to `GET /` with links to the API, unless later middleware, such as the console, has served a page. */
export function rootLinks(ctx: Context, next: Next): Promise<unknown> {
  const { path, method } = ctx.request;
  return path === '/' && (method === 'GET' || method === 'HEAD') ? next().then(() => respondLinks(ctx)) : next();
}

function respondLinks(ctx: Context): void {
  const isAnswered = ctx.status !== 404 || ctx.body !== undefined || ctx.respond === false;
  if (isAnswered) return;
  const api = `${pathPrefixOf(ctx)}/api/v1`;
  ctx.vary('Accept');
  respondJson(ctx, 200, {
    name: 'ippool',
    description: 'Gives every VM its own IP address',
    links: { openapi: `${api}/openapi.json`, health: `${api}/health`, networks: `${api}/networks`, vms: `${api}/vms` },
  });
}
