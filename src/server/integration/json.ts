import type { Context } from 'koa';

/** Sets a JSON body. It is a string, which cni/folder.ts relies on. */
export function setJson(ctx: Context, value: unknown): void {
  ctx.type = 'json';
  ctx.body = JSON.stringify(value);
}
