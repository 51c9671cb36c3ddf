import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { startNetbox } from '../../integration/netbox/site.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';
import { startVmSite } from '../vms/site.ts';

const routed = (gateway: string) => ({ name: 'routed', gateway, gateway_on_link: true });

describe('a gateway outside its network', () => {
  for (const [base, length, gateway] of [
    ['10.5.0.0', 28, '10.4.0.1'],
    ['10.5.0.0', 28, '169.254.0.1'],
    ['fd05::', 64, 'fe80::1'],
  ] as const) {
    it(`a network keeps the gateway ${gateway}, which is outside its CIDR, when the network is split, merged, resized, restored, or imported`, async () => {
      const { add, give, post, patch, get, remove } = await startSite({ defaultGateway: 'first' });
      const { id } = await add(`${base}/${length}`, routed(gateway));
      assert.equal((await give({ network: id, vm_id: 'a' })).gateway, gateway);
      for (const [action, body] of [
        ['split', { prefix_length: length + 1 }],
        ['merge', { prefix_length: length }],
        ['resize', { cidr: `${base}/${length - 1}` }],
        ['move', { vrf: 'blue' }],
      ] as const) {
        const response = await post<{ after: Network[] }>(`/networks/${id}/${action}`, body);
        assert.equal(response.status, 200, response.text);
        for (const part of response.body.after) assert.deepEqual([part.gateway, part.excluded], [gateway, []], action);
      }
      await patch(`/networks/${id}`, { drain: true });
      await remove(`/networks/${id}?force=true`);
      assert.equal((await post(`/networks/${id}/restore`)).body.gateway, gateway);
      const other = await startSite();
      const imported = await other.post('/import', (await get('/export')).body);
      assert.equal((await other.get(`/networks/${id}`)).body.gateway, gateway, imported.text);
    });
  }

  it('a network whose gateway is outside its CIDR keeps its static routes through a split and a merge', async () => {
    const { add, post } = await startSite();
    const routes = [{ to: '10.8.0.0/16', via: '10.5.0.5' }];
    const { id } = await add('10.5.0.0/24', { ...routed('10.4.0.1'), routes });
    const routesAfter = async (action: string, prefix_length: number) =>
      (await post<{ after: Network[] }>(`/networks/${id}/${action}`, { prefix_length })).body.after.map(
        (part) => part.routes,
      );
    assert.deepEqual(await routesAfter('split', 26), Array(4).fill(routes));
    assert.deepEqual(await routesAfter('merge', 24), [routes]);
  });

  it("a gateway outside the network's CIDR is accepted only with gateway_on_link, and only if it is a usable unicast address", async () => {
    const { add, post, patch } = await startSite();
    const bodies = [
      { gateway: '10.4.0.1' },
      ...['fe80::1', '0.0.0.0', '127.0.0.1', '224.0.0.1', '255.255.255.255', '10.5.0.255'].map(routed),
    ];
    for (const body of bodies) {
      assertError(await post('/networks', { cidr: '10.5.0.0/24', ...body }), 400, 'invalid_request', 'gateway');
    }
    await add('10.5.0.0/24', routed('10.4.0.1'));
    assertError(await patch('/networks/routed', { gateway_on_link: false }), 400, 'invalid_request', 'gateway');
    assert.equal((await patch('/networks/routed', { gateway_on_link: false, gateway: 'first' })).status, 200);
  });

  it('a change is refused if it would let one network allocate an IP that another network uses as its gateway', async () => {
    const { add, post, patch, remove } = await startSite();
    const refused = async (response: ReturnType<typeof post>) => {
      const { status, text } = await response;
      assert.equal(status, 409, text);
      assert.match(text, /could get 10\.4\.0\.\d+, .*network_overlap/);
    };
    await add('10.4.0.0/25', { name: 'lan', gateway: 'first' });
    await refused(post('/networks', { cidr: '10.5.0.0/24', ...routed('10.4.0.2') }));
    await add('10.5.0.0/24', routed('10.4.0.1'));
    await refused(patch('/networks/lan', { gateway: 'last' }));
    await refused(patch('/networks/routed', { gateway: '10.4.0.2' }));
    await patch('/networks/routed', { gateway: '10.4.0.200' });
    await refused(post('/networks/lan/resize', { cidr: '10.4.0.0/24' }));
    await refused(post('/networks', { cidr: '10.4.0.128/25' }));
    await add('10.4.0.128/25', { name: 'blue', vrf: 'blue' });
    await refused(post('/networks/blue/move', { vrf: 'default' }));
    await add('10.4.0.128/25', { name: 'upper', excluded: ['10.4.0.200'] });
    await refused(patch('/networks/upper', { excluded: [] }));
    await remove('/networks/routed');
    assert.equal((await patch('/networks/upper', { excluded: [] })).status, 200);
    await refused(post('/networks/routed/restore'));
  });

  it("the NetBox-compatible API omits a gateway from its IP addresses if the gateway is outside the network's CIDR", async () => {
    const { add, get, netbox } = await startNetbox();
    await add('10.5.0.0/24', routed('10.4.0.1'));
    assert.deepEqual(await netbox.addresses(), ['172.16.0.1/24']);
    await netbox.create('/prefixes/', { prefix: '10.5.0.0/24' });
    await netbox.create('/ip-addresses/', { address: '10.5.0.1/24', description: 'gateway' });
    assert.equal((await get('/networks/routed')).body.gateway, '10.5.0.1');
  });

  it("a token that is limited to one network cannot set that network's gateway to an IP outside its CIDR", async () => {
    const { patch, limit, wan } = await startVmSite();
    await patch('/networks/wan', routed('10.4.0.1'));
    limit({ networks: new Set([wan.id]) });
    assert.equal((await patch(`/networks/${wan.id}`, { mtu: 1400 })).status, 200);
    assert.equal((await patch(`/networks/${wan.id}`, { gateway: '10.1.0.7' })).status, 403);
  });
});
