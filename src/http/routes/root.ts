import type { Context, Next } from 'koa';
import { prefixOf } from '../prefix.ts';
import { respondJson } from '../respond.ts';

/** Tells a client of `GET /` where to go from there, unless later middleware, such as the console, has a page for it. */
export async function rootLinks(ctx: Context, next: Next): Promise<void> {
  await next();
  const isAnswered = ctx.status !== 404 || ctx.body !== undefined || ctx.respond === false;
  if (isAnswered || ctx.path !== '/' || (ctx.method !== 'GET' && ctx.method !== 'HEAD')) return;
  const api = `${prefixOf(ctx)}/api/v1`;
  ctx.vary('Accept');
  respondJson(ctx, 200, {
    name: 'ippool',
    description: 'Gives every VM its own IP address',
    links: { openapi: `${api}/openapi.json`, health: `${api}/health`, networks: `${api}/networks`, vms: `${api}/vms` },
  });
}
