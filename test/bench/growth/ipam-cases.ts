// The cases whose costs must not grow with the number of networks, reservations, or discovered resources.
import assert from 'node:assert/strict';
import { formatAddress } from '../../../src/base/net/address.ts';
import type { PoolEvent } from '../../../src/core/pool/events/events.ts';
import { NOW } from '../../support/app.ts';
import { SCOPE } from '../../support/service.ts';
import { costOf, ipOf, type Site, tenfold } from './cases.ts';

const SPACE = '100.64.0.0/10';
const SUBNETS_PER_VPC = 32;
const REPEATS = 5;
const PAGE = 10;

const list = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));
/** Returns an address of one of the /28 blocks of {@link SPACE}. */
const addressIn = (block: number, host: number): string => formatAddress(4, BigInt(0x6440_0000 + 16 * block + host));

function apply({ app }: Site, event: object): void {
  app.pool.apply({ ...event, at: NOW, actor: '', request_id: '' } as PoolEvent);
}

function addNetwork(site: Site, block: number, vms: number): void {
  const network = `net-${block}`;
  apply(site, { type: 'network_added', network, cidr: `${addressIn(block, 0)}/28`, excluded: [], strategy: 'lowest' });
  for (let host = 1; host <= vms; host++) {
    const mac = `02:00:00${(16 * block + host).toString(16).padStart(6, '0').replaceAll(/../g, ':$&')}`;
    apply(site, {
      type: 'ip_allocated',
      network,
      ip: addressIn(block, host),
      vm_id: `vm-${block}-${host}`,
      nic: '',
      mac,
    });
  }
}

const listAmongNetworks = tenfold(10_000, 'networks', async (networks, { meter }, startSite) => {
  const site = await startSite(0);
  for (let block = 0; block < networks; block++) addNetwork(site, block, 1);
  const cursor = Buffer.from(addressIn(networks - PAGE, 0)).toString('base64url');
  const costOfList = (length: number, ...request: Parameters<typeof site.client.allocations.page>) =>
    costOf(
      meter,
      async () => assert.equal((await site.client.allocations.page(...request)).rows.length, length),
      REPEATS,
    );
  const exportOne = async () =>
    assert.ok([...(await site.app.exports.export(SCOPE, 'net-1'))].join('').includes('"vm-1-1"'));
  return async () => ({
    "a VM's allocations": await costOfList(1, { vm_id: 'vm-1-1' }, { limit: PAGE }),
    "a MAC's allocations": await costOfList(1, { mac: '02:00:00:00:00:11' }, { limit: PAGE }),
    'the last page of allocations': await costOfList(PAGE, {}, { limit: PAGE, cursor }),
    'an export of one network': await costOf(meter, exportOne),
  });
});

const allocateAmongVrfs = tenfold(5000, 'VRFs', async (vrfs, { meter }, startSite) => {
  const site = await startSite(0);
  const cidr = '172.31.0.0/16';
  for (const vrf of list(vrfs, (index) => `vrf-${index}`)) {
    apply(site, { type: 'network_added', network: `net-${vrf}`, vrf, cidr, excluded: [], strategy: 'lowest' });
  }
  let vms = 0;
  const allocate = () => site.client.allocations.create({ network: cidr, vrf: 'vrf-0', vm_id: `vm-${vms++}` });
  return async () => ({ 'an allocation by CIDR and VRF': await costOf(meter, allocate, REPEATS) });
});

const vmWithManyNics = tenfold(2000, 'NICs', async (nics, { meter }, startSite) => {
  const site = await startSite(0);
  for (let nic = 0; nic < nics; nic++) {
    apply(site, { type: 'ip_allocated', network: 'default', ip: ipOf(nic), vm_id: 'router', nic: `eth${nic}` });
  }
  const get = async () => assert.equal((await site.client.vms.get('router')).nics.length, nics);
  return async () => ({ 'reading a VM, for each NIC': (await costOf(meter, get)) / nics });
});

/** Every tenth reservation is a host's own address. */
const exportOfReservations = tenfold(10_000, 'reservations', async (reservations, { meter }, startSite) => {
  const site = await startSite(0);
  for (let index = 0; index < reservations; index++) {
    const facts = { reservation: `res-${index}`, range: ipOf(index), kind: index % 10 === 9 ? 'host' : 'user' };
    apply(site, { type: 'reservation_added', network: 'default', reason: 'kept', ...facts });
  }
  const read = async () =>
    assert.ok([...(await site.app.exports.export(SCOPE))].join('').includes(`"res-${reservations - 1}"`));
  return async () => ({ 'an export, for each reservation': (await costOf(meter, read)) / reservations });
});

/** A tenth of the subnets are full networks of ippool. Each would grow into the next subnet, so the check looks for room elsewhere. */
const cloudSubnets = tenfold(10_000, 'subnets', async (subnets, { meter }, startSite) => {
  const site = await startSite(0);
  const { client } = site;
  await client.networks.add({ kind: 'container', cidr: SPACE });
  for (let block = 0; block < subnets; block += 10) addNetwork(site, block, 14);
  const resources = list(subnets, (block) => {
    const network = `vpc-${Math.floor(block / SUBNETS_PER_VPC)}`;
    return {
      kind: 'subnet' as const,
      id: `subnet-${(block * 7919) % 100_003}`,
      network,
      cidrs: [`${addressIn(block, 0)}/28`],
    };
  });
  await client.discovery.push({ provider: 'cloud', listings: [{ kind: 'subnet', complete: true, resources }] });
  const check = async () => {
    const { findings } = await client.check({ severity: 'warning' });
    assert.equal(findings.filter(({ command }) => command.includes('network carve')).length, subnets / 10);
  };
  const { next: cursor } = await client.discovery.page({ limit: subnets - PAGE });
  const page = async () => assert.equal((await client.discovery.page({ limit: PAGE, cursor })).rows.length, PAGE);
  return async () => ({
    'a health check, for each subnet': (await costOf(meter, check)) / subnets,
    'the last page of resources': await costOf(meter, page, REPEATS),
  });
});

/** The networks of the plan's earlier run no longer have the wanted size, so none of them matches. */
const changedPlan = tenfold(5000, 'networks', async (networks, { meter }, startSite) => {
  const { plans } = (await startSite(0)).client;
  const planOf = (prefix_length: number) => ({
    container: SPACE,
    declarative: true,
    requirements: [{ prefix_length, count: networks }],
  });
  await plans.apply((await plans.create(planOf(28))).id);
  const preview = async () => assert.ok((await plans.preview(planOf(27))).blocks.length >= networks);
  return async () => ({ 'a changed declarative plan, for each network': (await costOf(meter, preview)) / networks });
});

export const IPAM_CASES = {
  networks: listAmongNetworks,
  vrfs: allocateAmongVrfs,
  nics: vmWithManyNics,
  reservations: exportOfReservations,
  subnets: cloudSubnets,
  plan: changedPlan,
};
