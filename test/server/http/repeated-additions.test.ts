import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite, V1 } from '../../support/site.ts';

describe('adding something with an Idempotency-Key', () => {
  for (const [what, path, body, other] of [
    ['network', '/networks', { cidr: '10.1.0.0/24', name: 'lan' }, { cidr: '10.2.0.0/24' }],
    ['container', '/networks', { cidr: '10.0.0.0/16', kind: 'container' }, { cidr: '10.0.0.0/8', kind: 'container' }],
    [
      'reservation',
      '/networks/default/reservations',
      { range: '172.16.0.8/30', reason: 'a' },
      { range: '172.16.0.20', reason: 'a' },
    ],
  ] as const) {
    it(`a repeated request returns the same ${what}, and the key cannot be used for another`, async () => {
      const { api } = await startSite();
      const send = (key: string, sent: object) =>
        api
          .post(V1 + path)
          .set('Idempotency-Key', key)
          .send(sent);
      const first = await send('one', body).expect(201);
      assert.match(first.body.id, /^(?:net|res)-[\da-z]{8}$/);

      assert.deepEqual((await send('one', body).expect(201)).body, first.body);
      await send('two', body).expect(409);
      assert.equal((await send('one', other).expect(400)).body.details.field, 'Idempotency-Key');
    });
  }
});
