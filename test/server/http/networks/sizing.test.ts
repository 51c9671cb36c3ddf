import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import type { Plan } from '../../../../src/api/schemas/plans.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { prefixLengthFor } from '../../../../src/core/pool/decide/carve.ts';
import { NOW } from '../../../support/app.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

const lengthOf = (cidr = '') => Number(cidr.split('/')[1]);

async function start() {
  const site = await startSite();
  await site.add('10.0.0.0/16', { kind: 'container', name: 'c' });
  const carve = (body: object) => site.post<Network[]>('/networks/c/children', body);
  const plan = async (requirement: object) =>
    lengthOf((await site.post<Plan>('/plans', { container: 'c', requirements: [requirement] })).body.blocks[0]?.cidr);
  return { ...site, carve, plan };
}

describe('a number of hosts', () => {
  it('a network requested by its number of hosts gets the smallest size that leaves enough addresses for VMs', async () => {
    const { carve, plan, stats } = await start();
    const cases: [hosts: number, settings: object, length: number][] = [
      [25, { reserve_first: 10, reserve_last: 5 }, 26],
      [15, { reserve_first: 10, reserve_last: 5, gateway: 'first' }, 27],
      [20, { reserve_first: 10, gateway: 'last' }, 26],
      [30, { gateway: 'first' }, 26],
      [30, { gateway: 'none' }, 27],
      [1, { reserve_first: 10 }, 28],
    ];
    for (const [hosts, settings, length] of cases) {
      const [network] = (await carve({ hosts, ...settings })).body;
      assert.deepEqual([lengthOf(network?.cidr), await plan({ min_hosts: hosts, ...settings })], [length, length]);
      assert.ok(Number((await stats(network?.id ?? '')).available_ips) >= hosts);
    }
  });

  it('a network that is sized from a host count gets room for a gateway, except that a request for two hosts gets a /31', () => {
    const container = { cidr: parseCidr('10.0.0.0/16') ?? assert.fail(), cidrText: '' };
    const lengths = [2, 3, 29, 30].map((hosts) => prefixLengthFor(hosts, container, { defaultGateway: 'first' }));
    assert.deepEqual(lengths, [31, 29, 27, 26]);
  });

  it('a network requested by its number of hosts has room for the addresses that a cloud reserves', async () => {
    const { plan, reducers } = await start();
    const origin = { at: NOW, actor: 'test', request_id: 'r' };
    for (const [type, most] of Object.entries({ aws: 27, azure: 27, gcp: 28, libvirt: 29 })) {
      reducers.apply({ type: 'provider_set', provider: type, provider_type: type, settings: {}, ...origin });
      const planFor = (min_hosts: number) => plan({ min_hosts, realize: true, provider: type });
      assert.deepEqual([await planFor(most), await planFor(most + 1)], [27, 26], type);
    }
  });

  it('a request for a network from a container gets 400 if it asks for more hosts than fit its prefix length, such as 100 in a /27', async () => {
    const { carve } = await start();
    assertError(await carve({ hosts: 100, prefix_length: 27 }), 400, 'invalid_request', 'hosts');
    assert.equal((await carve({ hosts: 100, cidr: '10.0.0.0/24' })).status, 201);
  });
});
