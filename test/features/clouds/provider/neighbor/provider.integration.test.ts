import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Resource } from '../../../../../src/features/observed/resource.ts';
import { parseNeighbors } from '../../../../../src/base/linux/neighbors.ts';
import { neighborsOn } from '../../../../../src/features/clouds/provider/neighbor/table.ts';
import { NEIGHBOR } from '../../../../../src/features/clouds/provider/neighbor/type.ts';
import { missingChroot } from '../../../../support/programs/chroot.ts';
import { SCOPE } from '../../../../support/service.ts';
import { startSite } from '../../../../support/site.ts';
import { testContext } from '../context.ts';
import { describeProvider } from '../provider.conformance.ts';
import { never, pagesOf, readSite, resourcesOf } from '../reading.ts';
import { Wire } from './wire.ts';

const AT = { account: 'onprem:test', region: '' };
const address = (ip: string, source: 'interface' | 'neighbor', last: number): Resource => {
  return { kind: 'address', id: `wire/${ip}`, ip, source, network: 'wire', mac: `02:00:00:00:00:0${last}` };
};
const SEEDED: readonly Resource[] = [
  address('10.1.0.1', 'interface', 1),
  address('10.1.0.2', 'neighbor', 2),
  address('10.9.9.9', 'interface', 1),
  address('fd00::1', 'interface', 1),
  address('fd00::2', 'neighbor', 2),
  { kind: 'network', id: 'wire', name: 'wire', cidrs: [] },
  { kind: 'subnet', id: 'wire/10.1.0.0/24', network: 'wire', cidrs: ['10.1.0.0/24'] },
  { kind: 'subnet', id: 'wire/fd00::/64', network: 'wire', cidrs: ['fd00::/64'] },
];

describe('the neighbor table of a real kernel', { skip: missingChroot('neighbor') }, () => {
  let wire: Wire;
  const create = (settings = {}) => NEIGHBOR.create(settings, testContext({ environment: wire.environment }));
  before(async () => {
    wire = await Wire.start();
    await wire.chroot.run(`
      for each in 10.1.0.1/24 10.9.9.9/32 'fd00::1/64 nodad'; do ip address add $each dev wire; done
      ip link add name idle type bridge
      ip neighbor add 10.1.0.7 lladdr 02:00:00:00:00:07 dev wire nud permanent
      ip neighbor add fe80::8 lladdr 02:00:00:00:00:08 dev wire nud stale
      busybox ping -c 1 -W 1 10.1.0.9 || true`);
    for (const each of ['10.1.0.2/24', '10.1.0.3/24', 'fd00::2/64 nodad']) {
      await wire.runOnOther(`ip address add ${each} dev wire`);
    }
    await wire.ping('10.1.0.2');
    await wire.ping('fd00::2');
  });
  after(() => wire.chroot.stop());

  const kernel = 'the kernel responds to every reader';
  describeProvider(
    'neighbor',
    () => ({ type: NEIGHBOR, settings: {}, environment: wire.environment, expected: [{ ...AT, resources: SEEDED }] }),
    {
      paging: 'ip has none',
      throttled: kernel,
      transient: kernel,
      denied: kernel,
      absence: 'a silent address is in no table',
    },
  );

  it('discovery from the ARP table lists devices that have responded, and omits unresolved, link-local, and static entries', async () => {
    assert.deepEqual(await readSite(create()), [{ ...AT, resources: SEEDED }]);
  });

  it('discovery from the ARP table reads only the configured interfaces', async () => {
    assert.deepEqual(await readSite(create({ interfaces: 'idle' })), [
      { ...AT, resources: [{ kind: 'network', id: 'idle', name: 'idle', cidrs: [] }] },
    ]);
    await assert.rejects(create({ interfaces: 'wire, eth7' }).validate(never()), {
      failure: 'denied',
      message: /eth7/,
    });
  });

  it("discovery from the kernel's neighbor table does not mark devices as stale after the table is flushed", async () => {
    const site = await startSite({ providerAccess: { environment: wire.environment } });
    await site.post('/providers', { name: 'wire', type: 'neighbor', interval_seconds: 0 });
    for (let round = 0; round < 2; round++) {
      await site.providers.sync(SCOPE, 'wire');
      await site.syncs.idle();
      await wire.chroot.run('ip neighbor flush dev wire');
    }
    assert.deepEqual(
      site.observed.sources.get('wire')?.syncs.map(({ status }) => status),
      ['succeeded', 'succeeded'],
    );
    assert.deepEqual(
      [...site.observed.all()].map(({ stale_since }) => stale_since),
      SEEDED.map(() => undefined),
    );
  });

  it('discovery from the neighbor table reports the new MAC after the device at an address changes its MAC', async () => {
    await wire.runOnOther('ip link set wire address 02:00:00:00:00:03');
    await wire.chroot.run('ip neighbor flush dev wire');
    await wire.ping('10.1.0.2');
    const [, changed] = resourcesOf(await pagesOf(create(), 'address', AT));
    assert.deepEqual(changed, address('10.1.0.2', 'neighbor', 3));
  });
});

describe('the neighbor table', () => {
  it('discovery from the ARP table omits entries that have been stale for more than an hour', () => {
    const entry = { dev: 'wire', state: ['STALE'], confirmed: 90_000 };
    const neighbors = [
      { ...entry, dst: '10.1.0.2', updated: 3600 },
      { ...entry, dst: '10.1.0.3', updated: 3601 },
    ];
    assert.deepEqual(
      neighborsOn(new Set(['wire']), parseNeighbors(JSON.stringify(neighbors))).map(({ ip }) => ip),
      ['10.1.0.2'],
    );
  });

  it('discovery from the ARP table refuses an invalid interface name in its settings', () => {
    for (const interfaces of ['', 'br0,', 'br0 br1']) {
      assert.throws(() => NEIGHBOR.create({ interfaces }, testContext()), { code: 'invalid_request' });
    }
  });
});
