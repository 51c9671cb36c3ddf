import assert from 'node:assert/strict';
import type { Readable } from 'node:stream';
import { it } from 'node:test';
import type { Context } from 'koa';
import { respondParts } from '../../../src/server/http/respond.ts';

it('the server lets other work run between the parts of a large response, however fast the client reads', async () => {
  const ctx = {} as Context;
  respondParts(ctx, 200, [Buffer.from('['), Buffer.from('1'), Buffer.from(']')]);
  const order: string[] = [];
  setImmediate(() => order.push('other'));
  for await (const part of ctx.body as Readable) order.push(String(part));
  assert.deepEqual(order, ['[', 'other', '1', ']']);
});
