import type { Context } from 'koa';

/**
 * Sets a JSON body, as a string. Given an instance of a class, Koa would test whether it is a `Response`, and the first such test blocks
 * all requests for 40 ms while Node loads fetch.
 */
export function setJson(ctx: Context, value: unknown): void {
  ctx.type = 'json';
  ctx.body = JSON.stringify(value);
}
