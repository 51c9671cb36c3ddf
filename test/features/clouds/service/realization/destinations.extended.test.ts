import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../../src/api/schemas/networks.ts';
import { PoolError } from '../../../../../src/base/errors.ts';
import type { ProviderWriter } from '../../../../../src/features/clouds/provider/writer.ts';
import { LAB, refused, startLab } from './site.ts';

const SOUTH = { ...LAB, region: 'south' };
/** As a cloud, in which every subnet is in a VPC. */
const writer = (fake: ProviderWriter): Partial<ProviderWriter> => ({
  callsOf(action) {
    if ('parent' in action) return fake.callsOf(action);
    throw new PoolError('invalid_request', 'parent is missing', { field: 'parent' });
  },
});

async function start() {
  const lab = await startLab({ writer });
  const inZone = (id: string, network: string, cidr: string, zone: string) =>
    ({ kind: 'subnet', id, network, cidrs: [cidr], zone }) as const;
  lab.fake.put(
    LAB,
    { kind: 'network', id: 'twin', cidrs: ['10.0.0.0/16', '10.1.0.0/16'] },
    inZone('a', 'twin', '10.1.0.0/24', 'north-a'),
  );
  lab.fake.put(
    SOUTH,
    { kind: 'network', id: 'far', name: 'Far', cidrs: ['10.2.0.0/16'] },
    { kind: 'network', id: 'farther', cidrs: ['10.2.0.0/15'] },
  );
  lab.fake.put(SOUTH, inZone('b', 'far', '10.2.0.0/24', 'south-a'), inZone('c', 'far', '10.2.1.0/24', 'south-b'));
  lab.fake.put({ ...LAB, region: '' }, { kind: 'network', id: 'global', cidrs: ['10.8.0.0/16'] });
  await lab.sync();
  return (body: object) => lab.post<Network>('/networks', { realize: true, provider: 'lab', ...body });
}

describe('the destination of a subnet', async () => {
  const preview = await start();

  const found = {
    'goes into the VPC that its container is linked to, even if another VPC has room': [
      { cidr: '10.0.9.0/24' },
      ['north', 'vpc', null],
    ],
    'goes into the only VPC of its VRF that has room, and into the only zone of that VPC': [
      { cidr: '10.1.9.0/24' },
      ['north', 'twin', 'north-a'],
    ],
    'goes into the requested VPC, and gets no zone if that VPC has several': [
      { cidr: '10.2.9.0/24', provider_network: 'Far' },
      ['south', 'far', null],
    ],
    'goes into the requested zone': [{ cidr: '10.1.9.0/24', zone: 'north-b' }, ['north', 'twin', 'north-b']],
  } as const;
  for (const [name, [body, expected]] of Object.entries(found)) {
    it(`the cloud subnet for a new network ${name}`, async () => {
      const { body: network, text } = await preview(body);
      const { region, provider_network, zone } = network.realization ?? assert.fail(text);
      assert.deepEqual([region, provider_network, zone], expected);
    });
  }

  const unknown = [
    [{ cidr: '10.2.9.0/24' }, /^provider_network is missing: .* far, farther/],
    [{ cidr: '10.7.0.0/24', region: 'north' }, /^provider_network is missing: no network/],
    [{ cidr: '10.8.0.0/24' }, /^region is missing: .*north, south/],
    [{ cidr: '10.7.0.0/24', provider_network: 'vpc' }, /^provider_network is invalid: .* not inside 10.0.0.0\/16/],
    [
      { cidr: '10.0.9.0/24', provider_network: 'none' },
      /^provider_network is invalid: the networks of lab in this location are/,
    ],
    [{ cidr: '10.1.9.0/24', provider_network: 'twin', vrf: 'blue' }, /ippool mapping set res-\w+ --to-vrf blue/],
    [{ cidr: '10.0.9.0/24', account: 'aws:1' }, /^account is invalid: the accounts of lab are onprem:lab/],
    [{ cidr: '10.0.9.0/24', provider: undefined }, /^provider is missing/],
  ] as const;
  for (const [body, message] of unknown) {
    it(`creating a cloud subnet is rejected if its location cannot be determined from the request ${JSON.stringify(body)}`, () =>
      refused(preview(body), 'invalid_request', message));
  }
});
