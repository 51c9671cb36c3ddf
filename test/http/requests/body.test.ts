import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { listen } from '../../../src/http/server/server.ts';
import { createTestApp } from '../../support/app.ts';
import { sendRaw } from '../../support/raw.ts';
import { sized } from '../../support/size.ts';

const TEXTS = [
  '',
  ' ',
  '[]',
  'null',
  '"a"',
  '{"vm_id":"a","vm_id":"b"}',
  '{"vm_id":"a","\\u0076m_id":"b"}',
  '\ufeff{"vm_id":"a"}',
  '{"__proto__":{"vm_id":"a"}}',
  '{"\\u005f_proto__":{}}',
  '{"vm_id":"a"',
  '\n\t {"vm_id":"a"}\r\n',
];
const body = fc.oneof(
  fc.constantFrom(...TEXTS).map((text) => Buffer.from(text)),
  fc.json().map((text) => Buffer.from(text)),
  fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes)),
);

describe('http.bodyReader', () => {
  it('has the same result for a plain body and for a chunked one, which koa-bodyparser reads', async (t) => {
    const { handler } = await createTestApp({ isHot: false });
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
      fc.asyncProperty(body, async (bytes) => {
        const plain = await send(`Content-Length: ${bytes.length}`, bytes);
        const chunk = bytes.length === 0 ? [] : [`${bytes.length.toString(16)}\r\n`, bytes, '\r\n'];
        assert.notEqual(plain, '');
        assert.equal(plain, await send('Transfer-Encoding: chunked', ...chunk, '0\r\n\r\n'));
      }),
      { numRuns: sized(20, 100), examples: TEXTS.map((text) => [Buffer.from(text)]) },
    );
  });
});
