import assert from 'node:assert/strict';
import { hookSettings } from '../../../../../src/features/hypervisors/agent/hooks/hook-settings.ts';
import { causePasses } from '../../../../libvirt/site.ts';
import { Hypervisor } from '../../../../support/programs/hypervisor.ts';
import { quoted } from '../../../../support/programs/machine.ts';
import { uuidOf } from './xml.ts';

export const HOOK = '/etc/libvirt/hooks/qemu.d/ippool';
const SOCKET = '/run/ippool-agent/agent.sock';
const STATUS = `curl --silent --fail --unix-socket ${SOCKET} http://agent/status`;
const SERVER = 'http://10.88.0.1:8080';

/**
 * Two hypervisors with host tokens, set up by hand. The bridge br0 joins them, and is bound to the network `default`; the libvirt
 * network `forward` leads to it. On hv1, which also runs the service, the libvirt network `small` is bound to a /29, and `other`
 * is not bound.
 */
export class Site {
  readonly hv1: Hypervisor;
  readonly hv2: Hypervisor;

  private constructor(hv1: Hypervisor, hv2: Hypervisor) {
    this.hv1 = hv1;
    this.hv2 = hv2;
  }

  static async make(): Promise<Site> {
    return new Site(await Hypervisor.make('hv1'), await Hypervisor.make('hv2'));
  }

  async setUp(): Promise<void> {
    const { hv1, hv2 } = this;
    await Hypervisor.connect([hv1, hv2], ['10.88.0.1/24', '10.88.0.254/24']);
    await hv1.run('head -c 24 /dev/urandom | od -An -tx1 | tr -d " \\n" > admin.token');
    await this.startService();
    await this.api('PATCH', 'networks/default', { unique_mac: true, domain: 'vm.test', mtu: 1400 });
    await this.api('POST', 'networks', { name: 'small', cidr: '10.89.0.0/29', gateway: '10.89.0.1', unique_mac: true });
    const shared = { bridge: 'br0', networks: ['default'], dnsmasq: '/var/lib/br0' };
    const small = { libvirt_network: 'small', networks: ['small'], dnsmasq: '/var/lib/small' };
    await this.#install(hv1, 'hv1', [shared, small]);
    await this.#install(hv2, 'hv2', [shared]);
    await startNetwork(hv1, 'other', '<bridge name="other0" stp="off"/>');
    await startNetwork(
      hv1,
      'small',
      '<bridge name="small0" stp="off"/><dns enable="no"/><ip address="10.89.0.1" prefix="29"/>',
    );
    await startDnsmasq(hv1, 'small0', small.dnsmasq);
  }

  async #install(host: Hypervisor, name: string, bindings: object[]): Promise<void> {
    const { secret } = await this.api('POST', 'tokens', { name, role: 'allocator', own: true });
    host.write('token', secret);
    const settings = { server: SERVER, token_file: `${host.machine.folder}/token`, socket: SOCKET, bindings };
    host.write('agent.json', JSON.stringify(settings));
    host.write('hook.conf', `${hookSettings(settings)}IPPOOL_HOOK_WAIT=0\n`);
    await host.run(`mkdir -p /etc/ippool /var/lib/libvirt/dnsmasq; cp agent.json hook.conf /etc/ippool
      printf '10.88.0.1 hv1\\n10.88.0.254 hv2\\n' >> /etc/hosts
      for driver in qemu network; do
        install -D /usr/local/lib/node_modules/ippool/config/libvirt/hook.sh /etc/libvirt/hooks/$driver.d/ippool
      done
      kill -HUP $(cat /run/libvirtd.pid)`);
    await startAgent(host);
    await startNetwork(host, 'forward', '<forward mode="bridge"/><bridge name="br0"/>');
    await startDnsmasq(host, 'br0', '/var/lib/br0');
  }

  async startService(): Promise<void> {
    const serve = 'ippool serve --host 10.88.0.1 --network 10.88.0.0/24 --strategy lowest --sticky 0 --data data';
    await start(this.hv1, 'service', `${serve} --admin-token-file admin.token`);
    await this.hv1.machine.until(`curl --silent --fail ${SERVER}/readyz`);
  }

  /** Sends a request as an administrator. @returns the body; undefined for 404 */
  async api(method: string, path: string, body?: object) {
    const data = body ? `-H 'Content-Type: application/json' -d ${quoted(JSON.stringify(body))}` : '';
    const text = await this.hv1.run(`${curl(path)} -X ${method} ${data} -w '%{http_code}'`);
    if (text.endsWith('404')) return undefined;
    assert.match(text, /20\d$/);
    return JSON.parse(text.slice(0, -3));
  }

  /** What the service has for a domain: its addresses, its host, and the target of a migration. */
  async vm(number: number): Promise<{ ips: string[]; host: string; to?: string } | undefined> {
    const vm = await this.api('GET', `vms/${uuidOf(number)}`);
    const ips = vm?.nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
    return vm && { ips, host: vm.host, ...(vm.migrating_to && { to: vm.migrating_to }) };
  }

  /** Waits until the service's JSON for a domain has a text. */
  until(number: number, text: string): Promise<void> {
    return this.hv1.machine.until(`${curl(`vms/${uuidOf(number)}`)} | grep -F ${quoted(text)}`);
  }

  async stop(): Promise<void> {
    await Promise.all([this.hv1.stop(), this.hv2.stop()]);
  }
}

const curl = (path: string) => `curl -sS -H "Authorization: Bearer $(cat admin.token)" ${SERVER}/api/v1/${path}`;

function start(host: Hypervisor, name: string, command: string): Promise<void> {
  return host.machine.start(`sh -c ${quoted(`echo $$ > ${name}.pid; exec ${command}`)}`, `${name}.log`);
}

/** Kills a process without giving it time to clean up. */
export async function crash(host: Hypervisor, pidFile: string): Promise<void> {
  const pid = (await host.run(`cat ${pidFile}`)).trim();
  await host.run(`kill -9 ${pid}`);
  await host.machine.until(`! kill -0 ${pid}`);
}

/** @param wrapper a command that runs the agent, such as `env` */
export async function startAgent(host: Hypervisor, wrapper = ''): Promise<void> {
  await start(host, 'agent', `${wrapper} ippool agent`);
  await host.machine.until(STATUS);
}

export async function libvirtStatus(host: Hypervisor): Promise<{ watching: boolean; passes: number; error: string }> {
  return (await host.agentStatus()).libvirt;
}

/** Resolves after a pass of reconciliation that has begun after this call. */
export async function reconciled(host: Hypervisor): Promise<void> {
  host.write('event.xml', definitionOf(999, 'event', ''));
  await causePasses(host, 2, 'virsh define event.xml');
}

async function startNetwork(host: Hypervisor, name: string, content: string): Promise<void> {
  host.write('network.xml', `<network><name>${name}</name>${content}</network>`);
  await host.run(`virsh net-define network.xml; virsh net-start ${name}`);
}

export async function startDnsmasq(host: Hypervisor, bridge: string, dir: string): Promise<void> {
  await host.machine.until(`grep dhcp-range ${dir}/ippool.conf`);
  await host.run(`dnsmasq --conf-file=${dir}/ippool.conf --interface=${bridge} --except-interface=lo --bind-dynamic \
    --log-facility=$PWD/${bridge}.log`);
}

/** A domain without a system. */
export function definitionOf(number: number, name: string, nics: string): string {
  return `<domain type="qemu"><name>${name}</name><uuid>${uuidOf(number)}</uuid><memory unit="MiB">16</memory>
    <os><type arch="x86_64" machine="pc">hvm</type></os><features><acpi/></features>
    <devices>${nics}<controller type="usb" model="none"/><memballoon model="none"/></devices></domain>`;
}

/** Does what a guest does to let go of the PCI device in a slot: it writes to the eject register of ACPI. */
export async function eject(host: Hypervisor, domain: string, slot: number): Promise<void> {
  const write = (port: string, value: number) => `virsh qemu-monitor-command ${domain} --hmp 'o /w ${port} ${value}'`;
  await host.run(`${write('0xae10', 0)}; ${write('0xae08', 1 << slot)}`);
  await host.machine.until(`! virsh dumpxml ${domain} | grep "slot='0x0${slot}'"`);
}
