import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import request from 'supertest';
import { createTestApp } from '../../../support/app.ts';
import { assertError } from '../../../support/error-response.ts';

const NETWORKS = '/api/v1/networks';

async function start() {
  const { handler } = await createTestApp();
  return request(handler);
}

describe('a network with a special use', () => {
  for (const cidr of [
    '0.0.0.0/8',
    '0.1.0.0/16',
    '127.0.0.0/8',
    '127.1.0.0/24',
    '::ffff:0:0/96',
    '::ffff:10.0.0.0/104',
    '::/8',
    '::1/128',
  ]) {
    it(`adding the network ${cidr}, which is in a special-use range, requires "special": true`, async () => {
      const api = await start();
      assertError(await api.post(NETWORKS).send({ cidr }), 400, 'invalid_request', 'cidr');
      const { id } = (await api.post(NETWORKS).send({ cidr, special: true }).expect(201)).body as { id: string };
      await api.patch(`${NETWORKS}/${id}`).send({ name: 'odd' }).expect(200);
    });
  }

  for (const cidr of ['169.254.0.0/16', '224.1.0.0/16', '240.0.0.0/8', 'fe80::/64', 'ff00::/8']) {
    it(`the special-use network ${cidr} is accepted with a warning`, async () => {
      await (
        await start()
      )
        .post(NETWORKS)
        .send({ cidr })
        .expect(201)
        .expect('Warning', /^299 - "[^"]+"$/);
    });
  }

  it('changing a network\'s CIDR to a special-use range such as 127.0.0.0/24 requires "special": true', async () => {
    const api = await start();
    await api.post(NETWORKS).send({ cidr: '126.0.0.0/24', name: 'a' }).expect(201);
    const change = { cidr: '127.0.0.0/24' };
    assertError(await api.patch(`${NETWORKS}/a`).send(change), 400, 'invalid_request', 'cidr');
    await api
      .patch(`${NETWORKS}/a`)
      .send({ ...change, special: true })
      .expect(200)
      .expect('Warning', /loopback/);
  });

  it('a network in a special-use range such as 127.0.0.0/24 survives an export and an import', async () => {
    const api = await start();
    await api.post(NETWORKS).send({ cidr: '127.0.0.0/24', name: 'odd', special: true }).expect(201);
    const { text } = await api.get('/api/v1/export').expect(200);
    const other = await start();
    await other.post('/api/v1/import').set('Content-Type', 'application/json').send(text).expect(200);
    await other.get(`${NETWORKS}/odd`).expect(200);
  });

  it('adding the network fc00::/8 causes no warning about special-use ranges', async () => {
    const response = await (await start()).post(NETWORKS).send({ cidr: 'fc00::/8' }).expect(201);
    assert.equal(response.get('Warning'), undefined);
  });
});

describe('the gateway of a network', () => {
  const gateways: [gateway: string | null, expected: string | null][] = [
    ['first', '10.0.0.1'],
    ['last', '10.0.0.254'],
    ['none', null],
    [null, null],
    ['10.0.0.7', '10.0.0.7'],
  ];
  for (const [gateway, expected] of gateways) {
    it(`adding or updating a network with gateway=${String(gateway)} gives it the gateway ${String(expected)}`, async () => {
      const api = await start();
      const added = await api.post(NETWORKS).send({ cidr: '10.0.0.0/24', gateway }).expect(201);
      assert.equal((added.body as { gateway: unknown }).gateway, expected);
      await api.post(NETWORKS).send({ cidr: '10.0.1.0/24', name: 'a', gateway: '10.0.1.9' }).expect(201);
      const changed = await api
        .patch(`${NETWORKS}/a`)
        .send({ gateway: expected === '10.0.0.7' ? '10.0.1.7' : gateway });
      assert.equal((changed.body as { gateway: unknown }).gateway, expected?.replace('10.0.0', '10.0.1') ?? null);
    });
  }
});
