import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { describe, it } from 'node:test';
import { readPlainBody, takePlainBody } from '../../../../src/server/http/requests/plain-body.ts';

/** A request that has arrived completely. */
function requestOf(...chunks: readonly Buffer[]): IncomingMessage {
  return Object.assign(Readable.from(chunks), { complete: true }) as unknown as IncomingMessage;
}

// body.test.ts compares it with koa-bodyparser.
describe('http.readPlainBody', () => {
  it('the body reader decodes a character that is split between two chunks', async () => {
    const bytes = Buffer.from('{"hostname":"é"}');
    const cut = bytes.indexOf(0xc3) + 1;
    const { value } = await readPlainBody(requestOf(bytes.subarray(0, cut), bytes.subarray(cut)), 1024);
    assert.deepEqual(value, { hostname: 'é' });
  });

  it('the body reader skips a byte order mark', async () => {
    const { value } = await readPlainBody(requestOf(Buffer.from('\ufeff{"vm_id":"vm-1"}')), 1024);
    assert.deepEqual(value, { vm_id: 'vm-1' });
  });
});

describe('http.takePlainBody', () => {
  it("the fast path's body reader consumes nothing until the whole request body has arrived", () => {
    const stream = new Readable({ read: () => undefined });
    const request = Object.assign(stream, { headers: { 'content-length': '16' } }) as unknown as IncomingMessage;
    stream.push('{"vm_id":');
    assert.equal(takePlainBody(request, 1024), undefined);
    stream.push('"vm-1"}');
    assert.deepEqual(takePlainBody(request, 1024)?.value, { vm_id: 'vm-1' });
  });
});
