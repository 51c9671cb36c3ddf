import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { startSite } from '../../../support/site.ts';
import { serve } from '../serve-handler.ts';

describe('a request that began before the first token was created', () => {
  for (const [path, body] of [
    ['/api/v1/ip/allocate', '{"vm_id":"a"}'],
    ['/api/v1/tokens', '{"name":"thief","role":"admin"}'],
  ] as const) {
    it(`a POST to ${path} without a token gets 401 if the first token is created while its body is still arriving`, async (t: TestContext) => {
      const { handler, post } = await startSite();
      const begun = new EventEmitter();
      const { url } = await serve(t, (incoming, response) => {
        begun.emit('request');
        return handler(incoming, response);
      });
      const sent = request(url + path, { method: 'POST', headers: { 'Content-Length': body.length } });
      const arrived = once(begun, 'request');
      const answered = once(sent, 'response') as Promise<[IncomingMessage]>;
      sent.write(body.slice(0, 1));
      await arrived;
      assert.equal((await post('/tokens', { name: 'root', role: 'admin' })).status, 201);
      sent.end(body.slice(1));
      assert.equal((await answered)[0].statusCode, 401);
    });
  }
});
