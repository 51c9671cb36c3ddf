import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { openTable } from '../../../../../src/features/hypervisors/agent/filter/open-table.ts';
import type { Binding } from '../../../../../src/features/hypervisors/agent/settings.ts';
import { cached } from '../../../../support/programs/cache.ts';
import { Machine, missingMachine } from '../../../../support/programs/machine.ts';
import { pathWithNftOf } from '../../../../support/programs/nft.ts';
import { missingProgram } from '../../../../support/programs/tools.ts';
import { eventually } from '../../../../support/until.ts';
import { LibvirtHost } from '../libvirt/stand-in.ts';
import { domainXml, macOf, uuidOf } from '../libvirt/xml.ts';
import { startLan } from '../service.ts';
import type { Hypervisor } from '../site.ts';

export const missingLab = () =>
  missingMachine({ python3: 'python3', busybox: 'busybox-static' }) ||
  missingProgram(() => ['nftables', 'chroot-keepalived'].map(cached));

/** An attempt starts several programs, so it is repeated less often than usual. */
export const eventuallyInLab = (check: () => unknown) => eventually(check, { everyMs: 500 });

/** Prints whether each frame reaches the bridge. A marker from an unfiltered port follows it on the same CPU, so nothing is timed. */
const SEND = `
import os, socket, sys
os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
def bound(name):
    link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    link.bind((name, 3))
    return link
guest, other, bridge = bound(sys.argv[1]), bound('g-marker'), bound('br0')
marker = bytes.fromhex('ffffffffffff02000000009988b5')
for frame in map(bytes.fromhex, sys.stdin):
    guest.send(frame)
    other.send(marker)
    print(int(any([each.endswith(frame[16:]) for each in iter(lambda: bridge.recv(2000), marker)])), end='')
`;

/** A network namespace with real nft and the bridge br0. The guest's end of the port NAME is g-NAME. */
export class Wire {
  machine!: Machine;
  PATH = '';
  #hv!: Hypervisor;

  /** Call it before the agent starts. */
  static async attach(t: TestContext, hv: Hypervisor, filter: Binding['filter'], ports: string): Promise<Wire> {
    const wire = new Wire();
    wire.#hv = hv;
    wire.machine = await Machine.make(['nft'], ['nftables']);
    t.after(() => wire.machine.stop());
    wire.PATH = await pathWithNftOf(wire.machine);
    writeFileSync(join(wire.machine.folder, 'send.py'), SEND);
    await wire.run(`mount -t tmpfs none /run
      echo 1 > /proc/sys/net/ipv6/conf/default/disable_ipv6
      for file in /proc/sys/net/bridge/bridge-nf-call-*; do [ ! -e $file ] || echo 0 > $file; done
      ip link add br0 up type bridge mcast_snooping 0
      for port in marker ${ports}; do ip link add $port up master br0 type veth peer name g-$port; ip link set g-$port up; done`);
    await wire.machine.until('! bridge link | grep -v forwarding');
    Object.assign(hv.settings.bindings[0]!, { filter });
    hv.openTable = () => openTable(hv.settings, wire.PATH, { info: assert.fail, warn: assert.fail });
    return wire;
  }

  async run(lines: string): Promise<string> {
    const { code, stdout, stderr } = await this.machine.run(`set -e; ${lines}`);
    assert.equal(code, 0, `${lines}\n${stdout}${stderr}`);
    return stdout;
  }

  passes(from: Sender, ...payloads: string[]): Promise<void> {
    return this.#expect('1', from, payloads);
  }

  drops(from: Sender, ...payloads: string[]): Promise<void> {
    return this.#expect('0', from, payloads);
  }

  /** Moves the guest's end of `vnetN` into the namespace `vmN`, as eth0. */
  async isolate(number: number, ip: string): Promise<void> {
    await this
      .run(`ip netns add vm${number}; ip link set g-vnet${number} netns vm${number} name eth0 address ${macOf(number)} up
      ip -n vm${number} address add ${ip}/29 dev eth0`);
    await this.machine.until('! bridge link | grep -v forwarding');
  }

  async #expect(outcome: string, from: Sender, payloads: string[]): Promise<void> {
    // On a busy machine, a start does not wait for nft.
    if (this.#hv.isRunning) await this.#hv.agent.filter?.idle();
    const [port, mac] = typeof from === 'number' ? [`vnet${from}`, macOf(from)] : from;
    const frames = payloads.map((payload) => `ffffffffffff${mac.replaceAll(':', '')}${payload}`);
    writeFileSync(join(this.machine.folder, 'frames'), frames.join('\n'));
    assert.equal(await this.run(`python3 -S send.py g-${port} < frames`), outcome.repeat(frames.length));
  }
}

/** A number stands for `vnetN` with the MAC of that number. */
type Sender = number | readonly [port: string, mac: string];

export const nicXml = (tap: number, mac = tap, bridge = 'br0') =>
  `<interface type='bridge'><mac address='${macOf(mac)}'/><source bridge='${bridge}'/><target dev='vnet${tap}'/></interface>`;

export const guestXml = (number: number, nics = [nicXml(number)]) => domainXml(uuidOf(number), `vm${number}`, ...nics);

/** A service, and the host hv1. Its guests vm1 and vm2 have the addresses 2 and 3 in 10.9.0.0/29 and fd00:9::/64. */
export async function startLab(t: TestContext, filter: Binding['filter'] = 'enforce') {
  const site = await startLan(t);
  const { admin, url, tokenOf } = site;
  const addNetwork = (name: string, cidr: string, gateway: string, more = {}) =>
    admin.networks.add({ name, cidr, gateway, strategy: 'lowest', unique_mac: true, ...more });
  await addNetwork('six', 'fd00:9::/64', 'fd00:9::1');
  const addHost = async (name: string) => {
    const token = await tokenOf(name);
    const host = new LibvirtHost(t, name, url, token);
    Object.assign(host.hv.settings.bindings[0]!, { networks: ['lan', 'six'] });
    const wire = await Wire.attach(t, host.hv, filter, 'vnet1 vnet2 vnet3');
    await host.startAgent();
    const boot = async (number: number, xml = guestXml(number)) => {
      await host.start(number, xml);
      await host.hook('start', xml);
    };
    return { host, wire, boot, token };
  };
  const first = await addHost('hv1');
  await first.boot(1);
  await first.boot(2);
  const findings = async () => (await admin.hosts.get('hv1')).filter_findings!;
  return { ...site, ...first, addHost, addNetwork, findings };
}
