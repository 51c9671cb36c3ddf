import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { NetworkAllocation } from '../../../src/client/client.ts';
import { addressesIn, siteFor } from '../../faults/lost-answers/command-site.ts';

const GIVEN = [
  'network add 10.1.0.0/24 --name lan',
  'network add fd00:1::/64 --name lan6',
  'allocate web1 -n lan --ip 10.1.0.5 --ttl 1h --host hv1',
  'allocate web1 -n lan6 --ip fd00:1::5 --ttl 1h --host hv1',
  'allocate web1 -n lan --ip 10.1.0.6 --nic eth1 --host hv1',
  'allocate db -n lan --ip 10.1.0.7',
];

async function start(t: TestContext) {
  const site = await siteFor(t, { given: GIVEN });
  const { allocations } = site.client;
  const all = async () => (await allocations.page({}, { limit: 10 })).rows;
  const before = await all();
  const idAt = (ip: string) => before.find((each) => each.ip === ip)?.id ?? assert.fail(ip);
  const ipsWhere = async (test: (each: NetworkAllocation) => boolean) => (await all()).filter(test).map(({ ip }) => ip);
  return { site, allocations, all, before, idAt, ipsWhere, id: idAt('10.1.0.5'), also: [idAt('fd00:1::5')] };
}

describe('a change of an allocation that also names others of its VM', () => {
  it('updates just those, and returns the first', async (t) => {
    const { allocations, id, also, ipsWhere } = await start(t);
    const { ip, tags } = await allocations.update(id, { tag_changes: { add: ['a'] } }, { also });
    assert.deepEqual([ip, tags], ['10.1.0.5', ['a']]);
    assert.deepEqual(await ipsWhere((each) => each.tags.includes('a')), ['10.1.0.5', 'fd00:1::5']);
  });

  it('renews just those', async (t) => {
    const { allocations, id, also, ipsWhere } = await start(t);
    const { expires_at } = await allocations.renew(id, { ttl: 7200 }, { also });
    assert.deepEqual(await ipsWhere((each) => each.expires_at === expires_at), ['10.1.0.5', 'fd00:1::5']);
  });

  it('releases just those, even if one is named twice', async (t) => {
    const { site, allocations, id, also } = await start(t);
    await allocations.release(id, { also: [id, ...also, ...also] });
    assert.deepEqual(await addressesIn(site), ['10.1.0.6', '10.1.0.7']);
  });

  it('counts two spellings of an ID as one allocation', async (t) => {
    const { site, allocations, id, also } = await start(t);
    const padded = [id, ...also].map((each) => each.replace('-', '-0'));
    await allocations.release(id, { also: [...also, ...padded] });
    assert.deepEqual(await addressesIn(site), ['10.1.0.6', '10.1.0.7']);
  });

  it('changes nothing if it is refused for one of them', async (t) => {
    const { allocations, all, before, id, also, idAt } = await start(t);
    const foreign = { also: [...also, idAt('10.1.0.7')] };
    await assert.rejects(allocations.release(id, foreign), /10\.1\.0\.5 and 10\.1\.0\.7 do not belong to one VM/);
    await assert.rejects(allocations.release(id, { also: [...also, 'gone'] }), { code: 'allocation_not_found' });
    await assert.rejects(allocations.release(id, { also: Array(101).fill(id) }), /1 to 100 IDs/);
    await assert.rejects(allocations.update(id, { mac: 'auto' }, { also }), /cannot be combined/);
    assert.deepEqual(await all(), before);
  });
});
