import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createTestApp } from '../../support/app.ts';
import { V1 } from '../../support/site.ts';
import { LongStore, MANY } from './long-store.ts';
import { serve } from './serve-handler.ts';

const LINES = 'application/x-ndjson';

describe('a client that reads a list', () => {
  it('the server pauses streaming the audit log while the client does not read, and then delivers every entry', async (t) => {
    const store = new LongStore();
    const { handler } = await createTestApp({ store });
    const { url } = await serve(t, handler);
    const answer = await fetch(`${url}${V1}/audit`, { headers: { Accept: LINES } });
    // A list that is not paused reads on in every turn of the event loop.
    let before = -1;
    for (let still = 0; still < 200; still = store.read === before ? still + 1 : 0) {
      before = store.read;
      await new Promise(setImmediate);
    }
    assert.ok(before < MANY / 2, `${before} were read`);
    assert.equal((await answer.text()).split('\n').length - 1, MANY);
  });

  it('a client that reads a long list does not block other requests, however fast it reads', async (t) => {
    const { handler } = await createTestApp({ store: new LongStore() });
    const { url } = await serve(t, handler);
    let others = 0;
    const state = { ended: false };
    const all = fetch(`${url}${V1}/audit`, { headers: { Accept: LINES } }).then((answer) => answer.text());
    void all.then(() => (state.ended = true));
    while (!state.ended) {
      assert.equal((await fetch(`${url}/livez`)).status, 200);
      others++;
    }
    assert.ok(others > 20, `${others} others were answered meanwhile`);
  });
});
