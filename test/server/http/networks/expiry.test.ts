import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { NOW } from '../../../support/app.ts';
import { assertError } from '../../../support/error-response.ts';
import { SCOPE } from '../../../support/service.ts';
import { startSite } from '../../../support/site.ts';

const MINUTE = 60_000;
const RESERVED = { status: 'reserved', expires_at: new Date(NOW + MINUTE).toISOString() };

async function start() {
  const site = await startSite({ keepDeletedMs: 60 * MINUTE });
  return {
    ...site,
    /** The CIDRs of the reserved networks, after some time and a sweep. */
    reservedAfter: async (ms: number) => {
      site.pass(ms);
      await site.networks.sweep(SCOPE);
      return (await site.get<Network[]>('/networks?status=reserved')).body.map(({ cidr }) => cidr);
    },
  };
}

describe('a reserved network with expires_at', () => {
  it('a network with the status "reserved" is deleted at expires_at, so that its prefix can be allocated again', async () => {
    const { add, post, reservedAfter } = await start();
    const { id } = await add('10.1.0.0/23', { kind: 'container' });
    const carve = (more = {}) => post<Network[]>(`/networks/${id}/children`, { prefix_length: 24, ...more });
    assert.equal((await add('10.1.0.0/24', RESERVED)).expires_at, RESERVED.expires_at);
    assert.equal((await carve(RESERVED)).body[0]?.expires_at, RESERVED.expires_at);
    assert.deepEqual(await reservedAfter(MINUTE - 1), ['10.1.0.0/24', '10.1.1.0/24']);
    assert.deepEqual(await reservedAfter(1), []);
    assert.equal((await carve({ count: 2 })).status, 201);
  });

  it("a network's scheduled deletion is cancelled by activating the network or clearing expires_at, and delayed by a later expires_at", async () => {
    const { add, patch, get, reservedAfter } = await start();
    const later = new Date(NOW + 2 * MINUTE).toISOString();
    const changes = [{ status: 'active' }, { expires_at: null }, { expires_at: later }, { description: 'other' }];
    for (const [index, change] of changes.entries()) {
      await patch(`/networks/${(await add(`10.1.${index}.0/24`, { name: `n${index}`, ...RESERVED })).id}`, change);
    }
    assert.deepEqual(await reservedAfter(MINUTE), ['10.1.1.0/24', '10.1.2.0/24']);
    assert.deepEqual(await reservedAfter(MINUTE), ['10.1.1.0/24']);
    const { body } = await get<Network>('/networks/n0');
    assert.deepEqual([body.status, body.expires_at], ['active', undefined]);
  });

  it('an expired network is deleted only after its last allocation is released', async () => {
    const { add, give, patch, remove, reservedAfter } = await start();
    const { id } = await add('10.1.0.0/24');
    await give({ network: id, vm_id: 'web' });
    await patch(`/networks/${id}`, RESERVED);
    assert.deepEqual(await reservedAfter(MINUTE), ['10.1.0.0/24']);
    assert.equal((await patch(`/networks/${id}`, { ...RESERVED, description: 'sent back' })).status, 200);
    await remove('/vms/web');
    assert.deepEqual(await reservedAfter(1), []);
  });

  it('an expired network is not deleted while a guest may still use one of its released addresses', async () => {
    const { add, api, give, remove, patch, reservedAfter } = await start();
    const { id } = await add('10.1.0.0/24', { unique_mac: true, gateway: 'first' });
    assert.ok((await api.put('/api/v1/hosts/hv1').send({ bindings: [{ networks: [id] }] })).ok);
    await give({ network: id, vm_id: 'web', host: 'hv1', mac: '52:54:00:00:00:01' });
    assert.ok((await remove('/vms/web')).ok);
    await patch(`/networks/${id}`, RESERVED);
    await add('10.2.0.0/24', RESERVED);
    assert.deepEqual(await reservedAfter(MINUTE), ['10.1.0.0/24']);
  });

  it('a network that was deleted at its expiry does not expire again after it is restored', async () => {
    const { add, post, reservedAfter } = await start();
    const { id } = await add('10.1.0.0/24', RESERVED);
    assert.deepEqual(await reservedAfter(MINUTE), []);
    assert.equal((await post(`/networks/${id}/restore`)).status, 200);
    assert.deepEqual(await reservedAfter(1), ['10.1.0.0/24']);
  });

  it('a network that is set to expire keeps its expiry time through a split, an export, and an import', async () => {
    const one = await start();
    const other = await start();
    await one.post(`/networks/${(await one.add('10.1.0.0/23', RESERVED)).id}/split`, { prefix_length: 24 });
    await other.post('/import', (await one.get<object>('/export')).body);
    for (const { reservedAfter } of [one, other]) {
      assert.deepEqual(await reservedAfter(MINUTE - 1), ['10.1.0.0/24', '10.1.1.0/24']);
      assert.deepEqual(await reservedAfter(1), []);
    }
  });

  it('an expired network is deleted only after the cool-down of its released addresses has ended', async () => {
    const { add, give, patch, remove, reservedAfter } = await start();
    const { id } = await add('10.1.0.0/24', { cooldown_seconds: 300 });
    await give({ network: id, vm_id: 'web' });
    await patch(`/networks/${id}`, RESERVED);
    assert.deepEqual(await reservedAfter(MINUTE), ['10.1.0.0/24']);
    await remove('/vms/web');
    assert.deepEqual(await reservedAfter(5 * MINUTE - 1), ['10.1.0.0/24']);
    assert.deepEqual(await reservedAfter(1), []);
  });

  for (const [title, change] of Object.entries({
    'if the time has passed': { expires_at: new Date(NOW).toISOString() },
    'if the network does not have the status "reserved"': { status: 'planned' },
  })) {
    it(`importing an export drops a network's expiry time ${title}`, async () => {
      const one = await start();
      const other = await start();
      const { id } = await one.add('10.1.0.0/24', RESERVED);
      const { body } = await one.get<{ networks: Network[] }>('/export');
      const networks = body.networks.filter((each) => each.id === id).map((each) => ({ ...each, ...change }));
      assert.equal((await other.post('/import', { ...body, networks })).status, 200);
      await other.reservedAfter(MINUTE);
      const found = await other.get<Network>(`/networks/${id}`);
      assert.deepEqual([found.status, found.body.expires_at], [200, undefined]);
    });
  }

  it('unless a new network\'s status is "reserved", a request refuses its expires_at, and an import ignores it', async () => {
    const { post, get, reservedAfter } = await start();
    const { expires_at } = RESERVED;
    const bodies = [
      { expires_at },
      { expires_at, status: 'planned' },
      { expires_at, kind: 'container' },
      { expires_at: 1_900_000_000 },
      { expires_at: 'never' },
      { expiresAt: expires_at },
      { expires: expires_at },
    ];
    for (const [index, body] of bodies.entries()) {
      const added = await post('/networks', { cidr: `10.1.${index}.0/24`, ...body });
      const imported = await post('/import', { networks: [{ cidr: `10.2.${index}.0/24`, ...body }] });
      assert.deepEqual([added.status, imported.status], [400, 200], JSON.stringify(body));
      assert.match(String(imported.get('Warning')), /expires/);
    }
    const before = (await get('/networks')).body;
    await reservedAfter(MINUTE);
    assert.deepEqual((await get('/networks')).body, before);
  });

  it('a network with the status "reserved" that is imported with expires_at keeps that expiry, and is deleted when it passes', async () => {
    const { post, reservedAfter } = await start();
    await post('/import', { networks: [{ cidr: '10.1.0.0/24', ...RESERVED }] });
    assert.deepEqual(await reservedAfter(MINUTE - 1), ['10.1.0.0/24']);
    assert.deepEqual(await reservedAfter(1), []);
  });

  it('a PATCH of a network is refused if it sets expires_at together with a status other than "reserved"', async () => {
    const { add, patch } = await start();
    const { id } = await add('10.1.0.0/24');
    assertError(
      await patch(`/networks/${id}`, { ...RESERVED, status: 'planned' }),
      400,
      'invalid_request',
      'expires_at',
    );
  });

  it('adding a network refuses an expires_at in the past, and any expires_at for a container or a realized network', async () => {
    const { post } = await start();
    const past = new Date(NOW).toISOString();
    for (const more of [{ expires_at: past }, { kind: 'container' }, { realize: true }]) {
      assertError(
        await post('/networks', { cidr: '10.1.0.0/24', ...RESERVED, ...more }),
        400,
        'invalid_request',
        'expires_at',
      );
    }
  });
});
