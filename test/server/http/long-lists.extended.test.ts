import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, it } from 'node:test';
import { assertError } from '../../support/error-response.ts';
import { createTestApp } from '../../support/app.ts';
import { sendRaw } from '../../support/raw.ts';
import { call } from '../../support/requests.ts';
import { startSite, V1 } from '../../support/site.ts';
import { sized } from '../../support/size.ts';
import { EVERY_TURN, until } from '../../support/until.ts';
import { LongStore, MANY } from './long-store.ts';
import { serve } from './serve-handler.ts';

const LINES = 'application/x-ndjson';

const LISTS = [
  ['application/json', '/allocations?all=true'],
  [LINES, '/allocations?all=true'],
  [LINES, '/audit'],
] as const;

describe('a list that fails in the middle', () => {
  for (const [accept, path] of LISTS) {
    it(`if the store fails midway through ${path} as ${accept}, the response is cut off, so the list cannot look complete`, async (t) => {
      const store = new LongStore(sized(1500, 5000));
      const { handler, log } = await createTestApp({ store });
      const { url } = await serve(t, handler);
      const answer = await fetch(url + V1 + path, { headers: { Accept: accept } });
      assert.equal(answer.status, 200);
      await assert.rejects(answer.text(), TypeError);
      const raw = await sendRaw(url, call('GET', V1 + path, `Accept: ${accept}\r\n`));
      assert.ok(raw.text.length > 100_000);
      assert.ok(!raw.text.endsWith('\r\n0\r\n\r\n'), 'the last chunk says that it is the end');
      assert.equal(store.isOpen, false);
      assert.deepEqual(
        log.filter(({ level }) => level === 'error').map(({ facts }) => [facts.code, String(facts.err)]),
        Array.from({ length: 2 }, () => ['internal', 'Error: EIO: i/o error, read']),
      );
      assert.equal((await fetch(`${url}/livez`)).status, 200);
    });
  }

  it("if the store fails before a list's first entry is sent, the client gets an ordinary 500 error", async () => {
    const { api } = await startSite({ store: new LongStore(0) });
    for (const [accept, path] of LISTS) assertError(await api.get(V1 + path).set('Accept', accept), 500, 'internal');
  });
});

describe('a client that reads a list', () => {
  for (const [accept, path] of LISTS) {
    it(`the server stops reading the store for ${path} as ${accept} when the client disconnects in the middle of the list`, async (t) => {
      const store = new LongStore();
      const { handler, log } = await createTestApp({ store });
      const { url } = await serve(t, handler);
      const reading = connect(Number(new URL(url).port), '127.0.0.1');
      reading.write(call('GET', V1 + path, `Accept: ${accept}\r\n`));
      await once(reading, 'data');
      assert.equal(store.isOpen, true);
      reading.destroy();
      const isOpen = () => store.isOpen;
      await until(() => !isOpen(), EVERY_TURN);
      assert.ok(store.read < MANY, `${store.read} were read`);
      assert.deepEqual(
        log.filter(({ level }) => level === 'error'),
        [],
      );
    });
  }
});
