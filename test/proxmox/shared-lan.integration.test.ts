/*
 * Two replayed nodes follow docs/guides/proxmox.md on a LAN whose router serves DHCP and is never changed. A guest is a network namespace
 * with udhcpc, behind the ports that Proxmox would create. Each test continues from the one before.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { sdnConfig } from '../features/hypervisors/agent/proxmox/root.ts';
import { Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { Lan } from '../support/programs/lan.ts';
import { sized } from '../support/size.ts';
import { guideBlocks, runBlock } from './guide.ts';
import { macOf, makeNode, reconciled } from './node.ts';

/** Four in a row cover every kind of guest. */
const GUESTS_PER_NODE = sized(4, 10);
const GUESTS = 2 * GUESTS_PER_NODE;

/** Appends each event of the DHCP client to VMID.dhcp. */
const CLIENT = `#!/bin/sh
[ "$1" != deconfig ] || exec ip address flush dev eth0
[ -z "$ip" ] || ip address replace $ip/$mask dev eth0
echo $1 $ip >> $VMID.dhcp
`;

/** Those with odd VMIDs are containers, and every other pair is behind a bridge of Proxmox's firewall. */
class Guest {
  readonly node: Hypervisor;
  readonly vmid: number;
  readonly #tool: string;
  readonly #hasFirewall: boolean;

  constructor(node: Hypervisor, vmid: number) {
    this.node = node;
    this.vmid = vmid;
    this.#tool = vmid % 2 === 0 ? 'qm' : 'pct';
    this.#hasFirewall = vmid % 4 < 2;
  }

  async create(link = 'bridge=vmbr0'): Promise<void> {
    const nic = `${macOf(this.vmid)},${link},firewall=${Number(this.#hasFirewall)}`;
    const value = this.#tool === 'qm' ? `virtio=${nic}` : `name=eth0,hwaddr=${nic},ip=dhcp`;
    await this.node.run(`${this.#tool} create ${this.vmid} --net0 ${value}`);
  }

  async start(bridge = 'vmbr0'): Promise<void> {
    await this.plugIn(bridge);
    await this.node.run(`${this.#tool} start ${this.vmid}`);
  }

  async plugIn(bridge = 'vmbr0'): Promise<void> {
    const { vmid } = this;
    const firewall = `ip link add fwbr${vmid}i0 up type bridge
      ip link add fwpr${vmid}p0 up master ${bridge} type veth peer name fwln${vmid}i0; ip link set fwln${vmid}i0 master fwbr${vmid}i0 up`;
    const port = `${this.#tool === 'qm' ? 'tap' : 'veth'}${vmid}i0 up master ${this.#hasFirewall ? `fwbr${vmid}i0` : bridge}`;
    await this.node.run(`ip netns add ${vmid}; ${this.#hasFirewall ? firewall : ''}
      ip link add ${port} type veth peer name eth0 address ${macOf(vmid)} netns ${vmid}; ip -n ${vmid} link set eth0 up
      while bridge link | grep -E '${vmid}[ip]0' | grep -qv forwarding; do sleep 0.1; done`);
  }

  /** Starts its DHCP client anew. @returns the address that it gets */
  lease(): Promise<string> {
    const { vmid } = this;
    return this.#nextEvent(
      `[ ! -e ${vmid}.pid ] || { pid=$(cat ${vmid}.pid); kill $pid; while [ -e ${vmid}.pid ]; do sleep 0.05; done; }
      VMID=${vmid} setsid ip netns exec ${vmid} busybox udhcpc -f -t 60 -T 2 -i eth0 -s ./client -p ${vmid}.pid &>/dev/null </dev/null &`,
    ).then((event) => event.replace('bound ', ''));
  }

  /** @returns such as `renew 10.1.0.37` */
  renew(): Promise<string> {
    return this.#nextEvent(`kill -USR1 $(cat ${this.vmid}.pid)`);
  }

  ping(ip: string): Promise<unknown> {
    return this.node.machine.until(`ip netns exec ${this.vmid} ping -c 1 -W 2 ${ip}`);
  }

  async #nextEvent(cause: string): Promise<string> {
    const log = `${this.vmid}.dhcp`;
    await this.node.run(`: > ${log}\n${cause}`);
    await this.node.machine.until(`test -s ${log}`);
    return (await this.node.run(`head -n 1 ${log}`)).trim();
  }
}

/** The service's data is in the test's temporary folder, and doctor rightly warns if that folder is in memory, or slow to sync. */
async function assertGreen(node: Hypervisor): Promise<void> {
  await node.run('ippool status');
  const { findings } = JSON.parse((await node.machine.run('ippool doctor --json')).stdout);
  const complaints = findings
    .filter(({ level }) => level === 'problem' || level === 'warning')
    .filter(({ about, what }) => about !== 'Sync time' && !what.includes('in memory (tmpfs)'));
  assert.deepEqual(complaints, []);
}

describe('two Proxmox nodes on a LAN with a router', { skip: missingHypervisor() }, () => {
  const [first, ...others] = guideBlocks();
  const [opening, joining, calling] = others.filter((block) => block.startsWith('# on'));
  let nodes: [Hypervisor, Hypervisor];
  let lan: Lan;
  /** With the addresses that the router has leased to them. */
  let existing: [Guest, string][];
  let added: Guest[];

  before(async () => {
    const pve1 = await makeNode('pve1');
    nodes = [pve1, await makeNode('pve2', pve1)];
    await Hypervisor.connect(nodes, ['10.1.0.11/24', '10.1.0.12/24'], 'vmbr0');
    for (const node of nodes) {
      node.write('client', CLIENT);
      await node.run(`chmod +x client; ip route add default via 10.1.0.1
        mkdir disk /var/lib/private; mount --bind disk /var/lib/private`);
    }
    existing = [
      [new Guest(nodes[0], 300), '10.1.0.37'],
      [new Guest(nodes[1], 303), '10.1.0.38'],
    ];
    const leases = Object.fromEntries(existing.map(([{ vmid }, ip]) => [macOf(vmid).toLowerCase(), ip]));
    lan = await Lan.attach(nodes[1], { prefix: '10.1.0', bridge: 'vmbr0', leases });
    for (const [guest, ip] of existing) {
      await guest.create();
      await guest.start();
      assert.equal(await guest.lease(), ip);
    }
    added = Array.from(
      { length: GUESTS },
      (_, index) => new Guest(nodes[index < GUESTS_PER_NODE ? 0 : 1], 100 + index),
    );
  });
  after(() => Promise.all(nodes.map((node) => node.stop())));

  async function addressOf({ vmid }: Guest): Promise<string> {
    const call = /^curl .*/m.exec(calling)![0].replace('/100?', `/${vmid}?`);
    await nodes[0].machine.until(`${call} | grep -x '[0-9.]*' > address`);
    return (await nodes[0].run('cat address')).trim();
  }

  async function assertHealthy(): Promise<void> {
    const ips = new Set<string>();
    for (const guest of added) {
      const ip = await lan.routerFirst(guest.node, () => guest.lease());
      assert.equal(ip, await addressOf(guest));
      assert.match(ip, /^10\.1\.0\.1\d\d$/);
      await guest.ping(lan.laptopIp);
      ips.add(ip);
    }
    assert.equal(ips.size, GUESTS);
    for (const [guest, ip] of existing) {
      assert.deepEqual([await guest.renew(), await guest.lease(), await addressOf(guest)], [`renew ${ip}`, ip, ip]);
      await guest.ping(lan.routerIp);
    }
    assert.equal(await lan.lease('laptop'), lan.laptopIp);
    for (const node of nodes) {
      assert.equal(await reconciled(node), null);
      await assertGreen(node);
    }
  }

  it('two Proxmox nodes on a LAN with a router are set up by following the guide', async () => {
    await added[0].create();
    await added[0].plugIn();
    await runBlock(nodes[0], first);
    const secret = /--join (\S+)/.exec(await runBlock(nodes[0], opening))![1];
    await runBlock(nodes[1], joining.replace('SECRET', secret));
    await runBlock(nodes[0], calling);
  });

  it(`on a LAN with a router's DHCP server, ${GUESTS} new Proxmox guests get addresses from ippool, and other devices from the router`, async () => {
    for (const guest of added.slice(1)) {
      await guest.create();
      await guest.start();
    }
    for (const node of nodes) await reconciled(node);
    await assertHealthy();
  });

  it('Proxmox guests and other devices on the LAN still work after setup proxmox --filter enforce turns on anti-spoofing', async () => {
    for (const node of nodes) {
      await node.run('ippool setup proxmox --filter enforce');
      await reconciled(node);
    }
    await assertHealthy();
  });

  it("on a VLAN with a router's DHCP server, Proxmox guests get their IPs from ippool, whether attached by VLAN tag or by SDN vnet", async () => {
    const [node] = nodes;
    node.write('sdn', sdnConfig({ office: 20 }));
    // As Proxmox connects a vnet to a bridge that is not VLAN-aware.
    await node.run(`mkdir /etc/pve/sdn; cp sdn /etc/pve/sdn/.running-config
      ip link add vmbr0v20 up type bridge; ip link add office up address 02:00:00:00:01:20 type bridge
      ip link add ln_office up master office type veth peer name pr_office; ip link set pr_office master vmbr0v20 up
      ip address add 10.20.0.11/24 dev office`);
    const vlan = await Lan.attach(node, { prefix: '10.20.0', bridge: 'vmbr0v20' });
    await node.run(
      'ippool setup proxmox --bridge office --range 10.20.0.100-10.20.0.199 --gateway 10.20.0.1 --keep-dhcp',
    );
    for (const [vmid, link, bridge] of [
      [200, 'bridge=vmbr0,tag=20', 'vmbr0v20'],
      [203, 'bridge=office', 'office'],
    ] as const) {
      const guest = new Guest(node, vmid);
      await guest.create(link);
      await guest.start(bridge);
      await reconciled(node);
      assert.equal(await vlan.routerFirst(node, () => guest.lease()), await addressOf(guest));
    }
    assert.equal(await vlan.lease('laptop'), vlan.laptopIp);
    await assertGreen(node);
  });
});
