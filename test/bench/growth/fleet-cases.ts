// The cases whose costs must not grow with the number of hosts.
import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { HostReported } from '../../../src/features/hypervisors/host-state/events.ts';
import { requestOf, SCOPE } from '../../support/service.ts';
import { addVm, costOf, ipOf, type Site, tenfold } from './cases.ts';

/** Allocations without a host that lie outside the network's range, such as those of printers. */
const DEVICES = 50;
const NODES_PER_CLUSTER = 5;
const REPEATS = 10;

const nameOf = (host: number): string => `hv${(host * 7919) % 10_007}`;
const addressOf = (block: number, host: number): string => `10.${block}.${host >> 8}.${host & 255}`;

function addHost({ app }: Site, host: number, more: Partial<HostReported> = {}): void {
  const origin = { at: app.clock.now, actor: '', request_id: '' };
  const report = { name: nameOf(host), networks: ['default'], addresses: [addressOf(3, host)], problems: [] };
  app.reducers.apply({ type: 'host_reported', ...report, ...origin, ...more });
}

/** @returns how many VMs the feed has sent */
function openFeed({ app }: Site, host: number, signal: AbortSignal): Promise<number> {
  return new Promise((resolve, fail) => {
    let sent = 0;
    const send = ({ vms, isComplete }: { readonly vms: readonly unknown[]; readonly isComplete: boolean }) => {
      sent += vms.length;
      if (isComplete) resolve(sent);
      return undefined;
    };
    app.hostFeeds.open(SCOPE, { host: nameOf(host), signal }, { send, fail, end: () => undefined }).catch(fail);
  });
}

/** Every agent has a port filter and an open feed, and one host has disputes. */
const reportAmongHosts = tenfold(2000, 'hosts', async (hosts, { meter }, startSite) => {
  const site = await startSite(0);
  const { app, client } = site;
  await client.networks.update('default', { ranges: ['10.2.0.0-10.2.255.255'] });
  for (let device = 0; device < DEVICES; device++) addVm(app, device);
  const disputed = [{ vm_id: 'other', vrf: 'default', ip: ipOf(0) }];
  for (let host = 0; host < hosts; host++) {
    addHost(site, host, { filter: [], ...(host === 1 && { restored_at: 1, disputed }) });
  }
  let reports = 0;
  const report = async () => {
    const state = { bindings: [{ networks: ['default'] }], problems: [`problem ${reports++}`], filter: [] };
    const { bindings } = await client.hosts.report(nameOf(0), state);
    assert.equal(bindings[0]?.networks[0]?.idle?.length, DEVICES);
    await nextTurn();
  };
  return async () => {
    const feeds = Array.from({ length: hosts }, () => new AbortController());
    await Promise.all(feeds.map(({ signal }, host) => openFeed(site, host, signal)));
    await report();
    const cost = await costOf(meter, report, REPEATS);
    for (const feed of feeds) feed.abort();
    app.pass(1000);
    return { "a host's changed report": cost };
  };
});

/** Each node has one guest with a static address, and reports those of its whole cluster. */
const proxmoxClusters = tenfold(500, 'Proxmox nodes', async (hosts, { meter }, startSite) => {
  const site = await startSite(0);
  for (let host = 0; host < hosts; host++) {
    const nodes = Array.from({ length: NODES_PER_CLUSTER }, (_, index) => host - (host % NODES_PER_CLUSTER) + index);
    const inventory = nodes.map((node) => {
      const addresses = [{ vrf: 'default', ip: addressOf(4, node), mac: '52:54:00:00:00:01' }];
      return { vm_id: `guest-${node}`, vmid: `${node}`, kind: 'VM' as const, name: '', host: nameOf(node), addresses };
    });
    addHost(site, host, { peers: nodes.map(nameOf), inventory });
  }
  let vms = 0;
  const allocate = () => site.app.allocations.allocate(SCOPE, requestOf(`new-${vms++}`));
  const list = () => assert.equal(site.app.hosts.list(SCOPE).length, hosts);
  return async () => ({
    'an allocation': await costOf(meter, allocate, 10 * REPEATS),
    'a row of the list of hosts': (await costOf(meter, list)) / hosts,
  });
});

/** After a restore, one host disputes addresses, and another one has 100 VMs that are not involved. */
const vmsBesideDisputes = tenfold(1000, 'disputes', async (disputes, { meter }, startSite) => {
  const site = await startSite(disputes);
  const requests = Array.from({ length: 100 }, (_, vm) => ({ vm_id: `own-${vm}`, mac: 'auto', host: nameOf(0) }));
  await site.client.allocations.bulk({ requests: requests.map((each) => ({ network: 'default', ...each })) });
  const disputed = Array.from({ length: disputes }, (_, vm) => ({ vm_id: `lost-${vm}`, vrf: 'default', ip: ipOf(vm) }));
  addHost(site, 0);
  addHost(site, 1, { restored_at: 1, disputed });
  const read = async () => {
    for (const { vm_id } of requests) {
      assert.equal((await site.app.hostVms.get(SCOPE, { host: nameOf(0) }, vm_id)).awaited, undefined);
    }
  };
  return async () => ({ "reading a host's 100 VMs": await costOf(meter, read) });
});

export const FLEET_CASES = { reports: reportAmongHosts, proxmox: proxmoxClusters, disputes: vmsBesideDisputes };
