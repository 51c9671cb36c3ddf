import assert from 'node:assert/strict';
import { PassThrough, Readable } from 'node:stream';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import type { Context } from 'koa';
import { bodyReader } from '../../../../src/server/http/requests/body.ts';
import { listen } from '../../../../src/server/http/server/server.ts';
import { createTestApp } from '../../../support/app.ts';
import { sendRaw } from '../../../support/raw.ts';
import { sized } from '../../../support/size.ts';

const TEXTS = [
  '',
  ' ',
  '[]',
  'null',
  '"a"',
  '{"vm_id":"b","vm_id":"a"}',
  '{"vm_id":"b","\\u0076m_id":"a"}',
  '\ufeff{"vm_id":"a"}',
  '{"__proto__":{"vm_id":"a"}}',
  '{"\\u005f_proto__":{}}',
  '{"vm_id":"a"',
  '\n\t {"vm_id":"a"}\r\n',
  '\ufeff',
  '\ufeff\ufeff{}',
  '{"vm_id":"\ufffd"}',
];
const INVALID_UTF8 = ['{"vm_id":"\xe9"}', '{"vm_id":"a"}\xc3', '\xff\xfe{\0}\0', '{"__proto__":"\xe9"}'];
const EXAMPLES = [
  ...TEXTS.map((text) => Buffer.from(text)),
  ...INVALID_UTF8.map((text) => Buffer.from(text, 'latin1')),
];
const body = fc.oneof(
  fc.constantFrom(...TEXTS).map((text) => Buffer.from(text)),
  fc.json().map((text) => Buffer.from(text)),
  fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes)),
);

function contextOf(stream: Readable, length: number): Context {
  return { req: Object.assign(stream, { headers: { 'content-length': String(length) } }), request: {} } as Context;
}

const read = (ctx: Context) => bodyReader()(ctx, (value) => ({ value }));

describe('http.bodyReader', () => {
  it('the request body reader parses UTF-8 JSON correctly even if it arrives byte by byte', async () => {
    const bytes = [...Buffer.from('\ufeff{"description":"é\ufffd"}')].map((byte) => Buffer.of(byte));
    const ctx = contextOf(Readable.from(bytes), bytes.length);
    const value = await read(ctx);
    assert.deepEqual(value, { description: 'é\ufffd' });
    assert.equal(ctx.request.body, value);
  });

  it('the request body reader reports invalid_request, not invalid JSON, if the client disconnects before the body is complete', async () => {
    await assert.rejects(read(contextOf(new PassThrough().destroy(), 2)), { code: 'invalid_request' });
  });

  it('the server gives the same response whether a request body is sent with Content-Length or with chunked encoding', async (t) => {
    const { handler } = await createTestApp();
    const server = await listen(handler, '127.0.0.1', 0);
    t.after(() => server.close());
    const head = 'POST /api/v1/ip/allocate HTTP/1.1\r\nHost: a\r\nX-Request-Id: a\r\nConnection: close\r\n';
    const send = async (framing: string, ...parts: readonly (Buffer | string)[]) => {
      const bytes = Buffer.concat([`${head}${framing}\r\n\r\n`, ...parts].map((part) => Buffer.from(part)));
      const response = await sendRaw(server.url, bytes);
      return response.text.replace(/^Date: .*$/m, '');
    };
    await send('Content-Length: 13', '{"vm_id":"a"}'); // later requests find the allocation
    await fc.assert(
      fc.property(body, async (bytes) => {
        const plain = await send(`Content-Length: ${bytes.length}`, bytes);
        const chunk = bytes.length === 0 ? [] : [`${bytes.length.toString(16)}\r\n`, bytes, '\r\n'];
        assert.notEqual(plain, '');
        assert.equal(plain, await send('Transfer-Encoding: chunked', ...chunk, '0\r\n\r\n'));
      }),
      { numRuns: sized(20, 100), examples: EXAMPLES.map((bytes) => [bytes]) },
    );
  });
});
