import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { nodeFetch } from '../../../../src/client/node-fetch.ts';
import { macOf } from '../hosts/site.ts';
import { seen, startObservedSite } from './site.ts';

/** A router has leased 10.9.0.3 to a camera, and an agent sees another device at 10.9.0.5. */
async function startWithDevices(t: TestContext) {
  const site = await startObservedSite(t);
  const resources = [
    { kind: 'address', id: 'a', ip: '10.9.0.3', mac: macOf(8), hostname: 'Camera', source: 'lease' } as const,
  ];
  await site.admin.discovery.push({ provider: 'router', listings: [{ kind: 'address', complete: true, resources }] });
  await site.hv1.see(seen(5, 9));
  return site;
}

const rowsOf = async (client: Client, query: object) =>
  (await client.networks.addresses('lan', { limit: 100, ...query })).rows;
const listed = async (client: Client, query: object) => (await rowsOf(client, query)).map(({ ip }) => ip);
const found = async (client: Client, text: string) =>
  (await client.search(text, { devices: true })).devices?.map(({ ip }) => ip);
const devicesOf = async (client: Client) =>
  (await rowsOf(client, { withheld: true, devices: true })).map(({ device }) => device);

describe('unrecorded devices', () => {
  it('the list and the search find a device by name, MAC, or address, until it is recorded', async (t) => {
    const { admin, allocate } = await startWithDevices(t);
    for (const q of ['cAM', macOf(8).replaceAll(':', '-'), '10.9.0.3']) {
      assert.deepEqual(
        [await listed(admin, { q, devices: true }), await found(admin, q)],
        [['10.9.0.3'], ['10.9.0.3']],
      );
    }
    await allocate({ ip: '10.9.0.3' });
    assert.deepEqual([await listed(admin, { q: 'cam', devices: true }), await found(admin, 'cam')], [[], []]);
  });

  it('a search finds a device inside a reservation, and lists no address twice', async (t) => {
    const { admin } = await startWithDevices(t);
    await admin.networks.reserve('lan', { range: '10.9.0.2-10.9.0.4', reason: 'cameras' });
    assert.deepEqual(await listed(admin, { q: 'cam', devices: true }), ['10.9.0.2', '10.9.0.3', '10.9.0.4']);
  });

  it('a device has the name from a lease only while it has the MAC of that lease', async (t) => {
    const { admin, hv1 } = await startWithDevices(t);
    await hv1.see(seen(3, 8));
    assert.deepEqual(await devicesOf(admin), [{ name: 'Camera', mac: macOf(8) }, { mac: macOf(9) }]);
    await hv1.see(seen(3, 7));
    assert.deepEqual((await devicesOf(admin))[0], { mac: macOf(7) });
  });

  it('withheld addresses count as free, and devices are not searched, unless the caller asks', async (t) => {
    const { admin } = await startWithDevices(t);
    assert.equal((await listed(admin, { state: 'free' })).length, 5);
    assert.deepEqual(await listed(admin, { state: 'free', withheld: false }), ['10.9.0.2', '10.9.0.4', '10.9.0.6']);
    assert.deepEqual(await listed(admin, { q: 'camera' }), []);
    assert.deepEqual(await admin.search('camera'), { networks: [], allocations: [], has_more: false });
    const stats = (await admin.networks.summary('lan')).addresses?.stats;
    assert.deepEqual([stats?.available_ips, stats?.withheld_ips], [5, 2]);
  });

  it('a limited token learns only what agents have seen in its own networks', async (t) => {
    const { admin, url } = await startWithDevices(t);
    await admin.networks.add({ name: 'other', cidr: '10.9.0.0/29', vrf: 'blue' });
    const viewerOf = async (name: string) => {
      const { secret: token } = await admin.tokens.create({ name, role: 'viewer', networks: [name] });
      return new Client({ server: url, token, fetch: nodeFetch() });
    };
    const own = await viewerOf('lan');
    const other = await viewerOf('other');
    assert.deepEqual(await devicesOf(own), [undefined, { mac: macOf(9) }]);
    assert.deepEqual([await found(own, 'cam'), await listed(own, { q: 'cam', devices: true })], [[], []]);
    assert.deepEqual([await found(own, macOf(9)), await found(other, macOf(9))], [['10.9.0.5'], []]);
    assert.deepEqual(await found(admin, 'cam'), ['10.9.0.3']);
  });
});
