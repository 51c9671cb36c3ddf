import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { Templates } from '../../../../src/server/http/requests/templates.ts';
import { refusalOf } from '../../../core/pool/setting.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

const VMS = {
  reserve_first: 10,
  reserve_last: 5,
  gateway: 'first',
  strategy: 'lowest',
  dns_servers: ['10.0.0.53'],
  pools: [{ name: 'dhcp', share: 50, purpose: 'dhcp', ttl: 3600 }],
};

async function start() {
  return startSite({ templates: new Templates({ vms: VMS, plain: {} }) });
}

describe('a template of networks', () => {
  it('a network template adapts to networks of different sizes, whether added directly or allocated from a container', async () => {
    const { add, post, give } = await start();
    const small = await add('10.1.0.0/26', { template: 'vms' });
    const { gateway, excluded, pools, dns_servers } = small;
    assert.deepEqual([gateway, excluded], ['10.1.0.1', ['10.1.0.1-10.1.0.10', '10.1.0.58-10.1.0.62']]);
    assert.deepEqual([dns_servers, pools?.[0]?.range], [['10.0.0.53'], '10.1.0.1-10.1.0.34']);
    assert.equal((await give({ network: small.id, vm_id: 'a', pool: 'dhcp' })).ip, '10.1.0.11');
    await add('fd00::/48', { kind: 'container', name: 'six' });
    const request = { prefix_length: 64, count: 2, strategy: 'first', template: 'vms', gateway: 'last' };
    const carved = (await post<Network[]>('/networks/six/children', request)).body;
    assert.deepEqual(
      carved.map((each) => [each.gateway, each.excluded[0], each.strategy]),
      [
        ['fd00::ffff:ffff:ffff:ffff', 'fd00::1-fd00::a', 'lowest'],
        ['fd00::1:ffff:ffff:ffff:ffff', 'fd00:0:0:1::1-fd00:0:0:1::a', 'lowest'],
      ],
    );
  });

  it('a request overrides the settings of a network template, and null clears a setting', async () => {
    const { add } = await start();
    const own = await add('10.1.0.0/24', { template: 'vms', reserve_first: 0, pools: null, gateway: 'none' });
    assert.deepEqual([own.gateway, own.excluded, own.pools], [null, ['10.1.0.250-10.1.0.254'], undefined]);
  });

  it('adding a network from a template is refused if the template does not exist, or reserves too many addresses for the size of the network', async () => {
    const { post } = await start();
    const add = (more: object) => post('/networks', { cidr: '10.1.0.0/28', ...more });
    assertError(await add({ template: 'other' }), 400, 'invalid_request', 'template');
    assertError(await add({ template: 'vms' }), 400, 'invalid_request', 'reserve_first');
    for (const wrong of [{ cidr: '10.0.0.0/8' }, { reserve_first: -1 }, 7]) {
      assert.equal(refusalOf(() => new Templates({ wrong })).code, 'usage');
    }
  });
});
