import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { deriveMac } from '../../../src/base/net/mac.ts';
import { metaOf } from '../../features/hypervisors/agent/proxmox/root.ts';
import { makeNode, reconciled } from '../../proxmox/node.ts';
import { type Hypervisor, missingHypervisor } from '../../support/programs/hypervisor.ts';
import { until } from '../../support/until.ts';
import { formatNumber } from '../spread.ts';
import type { Suite } from '../suite.ts';

const DNSMASQ = '/var/lib/ippool-dnsmasq/bridge-vmbr0';
const FIRST_VMID = 1000;

interface Result {
  readonly guests: number;
  readonly seconds: number;
  readonly percentOfCore: number;
  readonly secondsToServe: number;
}

/** The real agent and dnsmasq on a replayed Proxmox node, with `--all-guests`. */
export const proxmox: Suite<Result> = {
  async measure({ quick, guests = quick ? 10 : 1000 }, progress) {
    const missing = missingHypervisor();
    if (missing) throw new Error(missing);
    const seconds = quick ? 2 : 120;
    const node = await makeNode('pve1');
    try {
      progress(`creating ${guests} guests`);
      await node.run(`ip link add vmbr0 up address 02:00:00:00:01:00 type bridge; ip address add 10.1.0.11/16 dev vmbr0
        ippool setup proxmox --all-guests --bridge vmbr0 --range 10.1.1.0-10.1.8.255 --gateway 10.1.0.1 --domain vm.test`);
      await startGuests(node, 0, guests);
      await leaseAll(node);
      // The agent is still reporting the leases.
      await sleep(seconds * 250);
      progress(`idling for ${seconds} s`);
      const cpu = await agentCpuMs(node);
      const began = performance.now();
      await sleep(seconds * 1000);
      const percentOfCore = (100 * ((await agentCpuMs(node)) - cpu)) / (performance.now() - began);
      const created = performance.now();
      await startGuests(node, guests, guests + 1);
      return { guests, seconds, percentOfCore, secondsToServe: (performance.now() - created) / 1000 };
    } finally {
      await node.stop();
    }
  },
  tables: ({ guests, seconds, percentOfCore, secondsToServe }) => [
    {
      title: `The agent of a Proxmox node with ${formatNumber(guests, 0)} running guests`,
      head: ['measure', 'result'],
      rows: [
        [`idle for ${seconds} s, % of a core`, formatNumber(percentOfCore, 2)],
        ['serving a new guest, s', formatNumber(secondsToServe, 1)],
      ],
      notes: ['Half of the guests are containers. /etc/pve is a plain folder.'],
    },
  ],
};

/** Adds running guests up to a total, and waits until DHCP has them. One process stands for the QEMU of all VMs. */
async function startGuests(node: Hypervisor, existing: number, total: number): Promise<void> {
  const all = Array.from({ length: total }, (_, index) => ({
    vmid: FIRST_VMID + index,
    type: index % 2 === 0 ? 'lxc' : 'qemu',
  }));
  const cgroups: string[] = [];
  const pidFiles: string[] = [];
  for (const { vmid, type } of all.slice(existing)) {
    const nic = `${deriveMac(4, BigInt(vmid), 0)},bridge=vmbr0`;
    if (type === 'lxc') {
      node.write(
        `cluster/nodes/pve1/lxc/${vmid}.conf`,
        `${metaOf(vmid)}hostname: g${vmid}\nnet0: name=eth0,hwaddr=${nic},ip=dhcp\n`,
      );
      cgroups.push(`/sys/fs/cgroup/lxc/${vmid}`);
    } else {
      node.write(
        `cluster/nodes/pve1/qemu-server/${vmid}.conf`,
        `${metaOf(vmid)}name: g${vmid}\nnet0: virtio=${nic}\nsmbios1: uuid=${randomUUID()}\n`,
      );
      pidFiles.push(`/run/qemu-server/${vmid}.pid`);
    }
  }
  await node.run(`mkdir -p /run/qemu-server ${cgroups.join(' ')}`);
  if (pidFiles.length > 0) {
    await node.machine.start(
      `perl -e 'for (@ARGV) { open F, ">", $_; print F $$; close F } sleep' ${pidFiles.join(' ')}`,
      'qemu.log',
    );
  }
  const ids = Object.fromEntries(all.map(({ vmid, type }) => [vmid, { node: 'pve1', type, version: 1 }]));
  node.write('cluster/.vmlist', JSON.stringify({ version: total, ids }));
  node.write('pve/.version', JSON.stringify({ starttime: 1, vmlist: total }));
  const served = async () => Number(await node.run(`grep -rh . ${DNSMASQ}/dhcp | wc -l`));
  const everyMs = Math.max(200, 2 * (total - existing));
  await until(async () => (await served()) >= total, { everyMs, limitMs: 600 * everyMs });
}

/** Gives each guest a lease. Without one, the agent would keep probing its address. */
async function leaseAll(node: Hypervisor): Promise<void> {
  assert.equal(await reconciled(node), null);
  const expiry = Math.round(Date.now() / 1000) + 3600;
  await node.run(`systemctl stop ippool-dnsmasq@vmbr0
    ippool list --json | jq -r '.[] | "${expiry} \\(.mac) \\(.ip) * *"' > ${DNSMASQ}/leases; systemctl start ippool-dnsmasq@vmbr0`);
  await node.machine.until(`sleep 2; ippool why ${FIRST_VMID} | grep 'has leased'`);
}

async function agentCpuMs(node: Hypervisor): Promise<number> {
  const pid = /pid=(\d+)/.exec(await node.run('ss -xlp src /run/ippool-agent/agent.sock'))?.[1];
  const threads = (await node.run(`cat /proc/${pid}/task/*/schedstat`)).trim().split('\n');
  return threads.reduce((sum, line) => sum + parseInt(line), 0) / 1e6;
}
