import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import type { NewToken } from '../../../../src/api/schemas/tokens.ts';
import { BLUE, startBlue, startOvn } from './clusters.ts';

describe('a network of OVN-Kubernetes', () => {
  it('registering a dual-stack OVN network creates an IPv4 and an IPv6 network in a dedicated VRF, tagged with the Kubernetes clusters that use them', async () => {
    const { get, east, cluster } = await startBlue();
    assert.equal((await east.register({ ...BLUE, exclude_ips: null, exclude_subnets: ['10.50.0.1/32'] })).status, 204);
    assert.equal((await cluster('east', { network: 'red' }).register()).status, 204, 'the same subnets');
    const { body } = await get<Network[]>('/networks?vrf=ovn-blue');
    assert.deepEqual(
      body.map(({ name, cidr, tags }) => [name, cidr, tags]),
      [
        ['blue-ipv4', '10.50.0.0/29', ['ovn:east', 'ovn:west']],
        ['blue-ipv6', 'fd50::/64', ['ovn:east', 'ovn:west']],
      ],
    );
  });

  it('registering an existing OVN network with different subnets or exclusions is refused, and the error names the current ones', async () => {
    const { cluster } = await startBlue();
    for (const body of [{ subnets: BLUE.subnets }, { ...BLUE, subnets: ['10.50.0.0/29'] }]) {
      const { status, body: problem } = await cluster('north').register(body);
      assert.equal(status, 409);
      assert.match(problem.detail, /registered as 10\.50\.0\.0\/29 without 10\.50\.0\.1 and fd50::\/64/);
    }
    assert.equal((await cluster('north').allocate('a')).status, 404);
  });

  it('the OVN API refuses to register a network with an invalid field, names the field, and creates nothing', async () => {
    const { east, cluster, pool } = await startOvn();
    for (const [field, refused] of [
      ['subnets', east.register({})],
      ['subnets', east.register({ subnets: ['10.50.0.1/16'] })],
      ['subnets', east.register({ subnets: ['10.50.0.0/16', '10.51.0.0/16'] })],
      ['exclude_ips', east.register({ ...BLUE, exclude_ips: ['10.51.0.1'] })],
      ['exclude_subnets', east.register({ ...BLUE, exclude_subnets: ['10.50.0.0/16'] })],
      ['network', cluster('east', { network: 'Blue' }).register()],
      ['cluster', cluster('a%2Fb').register()],
    ] as const) {
      const { status, body } = await refused;
      assert.deepEqual([status, body.detail.split(' ')[0]], [400, field]);
    }
    assert.equal([...pool.networks].length, 1);
    assert.equal((await east.send('put', '/allocations')).status, 404);
  });

  it('at most 32 Kubernetes clusters can register the same OVN network', async () => {
    const { cluster } = await startOvn();
    for (let nth = 1; nth <= 33; nth++) {
      assert.equal((await cluster(`c${nth}`).register()).status, nth < 33 ? 204 : 409);
    }
  });

  it('a Kubernetes cluster cannot deregister from an OVN network while its pods have addresses there', async () => {
    const { east, west, pool } = await startBlue();
    await east.allocate('a');
    assert.equal((await east.deregister()).status, 409);
    for (let time = 0; time < 2; time++) assert.equal((await west.deregister()).status, 204);
    assert.equal((await west.allocate('b')).status, 404);
    await east.release('a');
    assert.equal([...pool.networks].length, 3);
    for (let time = 0; time < 2; time++) assert.equal((await east.deregister()).status, 204);
    assert.equal([...pool.networks].length, 1);
  });

  it('an OVN network from which all Kubernetes clusters have deregistered is not deleted if an ordinary VM has an address in it', async () => {
    const { east, west, give, ips } = await startBlue();
    await give({ network: 'blue-ipv4', vm_id: 'vm-1' });
    for (const each of [east, west]) assert.equal((await each.deregister()).status, 204);
    assert.deepEqual(await ips('?vm_id=vm-1'), ['10.50.0.2']);
  });

  it("GET /ovn/v1/status shows each network's subnets and usage, and returns 200 with ready=false while the service loads", async () => {
    const { api, east, health } = await startBlue();
    await east.allocate('a');
    const status = async () => (await api.get('/ovn/v1/status').expect(200)).body as { ready: boolean; pools: object };
    const usage = { IPv4: { allocated: 1, available: 4 }, IPv6: { allocated: 1 } };
    const { ready, pools } = await status();
    assert.deepEqual([ready, pools], [true, { blue: { subnets: ['10.50.0.0/29', 'fd50::/64'], usage } }]);
    health.phase = 'loading';
    assert.equal((await status()).ready, false);
    assert.equal((await east.allocate('b')).status, 503);
  });

  it("the OVN API accepts only a token that has the Kubernetes cluster's name and may access the network's VRF", async () => {
    const { api, cluster, east } = await startBlue();
    let root = '';
    const post = async (path: string, body: object) =>
      ((await api.post(`/api/v1${path}`).set('Authorization', `Bearer ${root}`).send(body)).body as NewToken).secret;
    root = await post('/tokens', { name: 'root', role: 'admin' });
    await post('/tenants', { name: 'acme', vrfs: ['ovn-red'] });
    const secret = await post('/tokens', { name: 'east', role: 'operator' });
    const own = await post('/tokens', { name: 'west', role: 'allocator', own: true });
    const limited = await post('/tokens', { name: 'north', role: 'operator', tenant: 'acme' });
    assert.equal((await east.allocate('a')).status, 401);
    assert.equal((await cluster('east', { secret }).allocate('a')).status, 201);
    assert.equal((await cluster('west', { secret }).allocate('a')).status, 403);
    assert.equal((await cluster('west', { secret: own }).allocate('a')).status, 403);
    assert.equal((await cluster('north', { secret: limited }).register()).status, 403);
    assert.equal((await cluster('north', { secret: limited, network: 'red' }).register()).status, 204);
    const status = await api.get('/ovn/v1/status').set('Authorization', `Bearer ${limited}`);
    assert.deepEqual(Object.keys((status.body as { pools: object }).pools), ['red']);
  });
});
