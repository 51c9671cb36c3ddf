import { plural } from '../../base/plural.ts';
import { unpinCommand } from '../../base/obstacle-kinds.ts';
import {
  type DomainDefinition,
  escape,
  type LibvirtDhcpHost,
  parseNetworkXml,
} from '../../base/linux/libvirt/definition.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { Libvirtd, LibvirtNetwork } from '../setup/libvirt/libvirtd.ts';
import { type Diagnosis, offer, unknown, warning } from './diagnosis.ts';

const ABOUT = 'Pins';

/**
 * Lists the `<host>` entries of bound networks that no domain uses, those without a MAC, and those that ippool cannot see yet. The agent reports the entries
 * that contradict a VM's address.
 */
export async function checkPins(networks: readonly LibvirtNetwork[], libvirtd: Libvirtd): Promise<Diagnosis[]> {
  const all = networks.map(({ name, stored, live = stored }) => ({
    name,
    live: parseNetworkXml(live).hosts,
    stored: parseNetworkXml(stored).hosts,
  }));
  if (all.every(({ live, stored }) => live.length + stored.length === 0)) return [];

  let domains: readonly DomainDefinition[];
  try {
    domains = await libvirtd.domains();
  } catch (error) {
    return [unknown(ABOUT, (error as Error).message)];
  }
  const macs = new Set<string | undefined>(
    domains.flatMap(({ interfaces }) => interfaces.flatMap(({ mac }) => mac ?? [])),
  );

  return all.flatMap(({ name, live, stored }) => {
    const findings = live.filter(lacksMac).map((host) => macWarning(name, host, isAmong(stored, host), domains));
    const unused = live.filter((host) => !lacksMac(host) && !macs.has(host.mac));
    if (unused[0]) {
      const command = unpinCommand(unused[0].ip, shellWord(name), isAmong(stored, unused[0]) ? undefined : '--live');
      const what = `the network ${name} has ${plural(unused.length, 'static host')} whose MAC no domain has: ${listOf(unused)}`;
      findings.push(offer(ABOUT, what, `to free such an address, remove its entry: ${command}`));
    }

    const pending = stored.filter((host) => !isAmong(live, host));
    if (pending.length > 0) {
      const what = `ippool ignores these static hosts until the network ${name} restarts: ${listOf(pending)}`;
      findings.push(warning(ABOUT, what, 'add each with virsh net-update --live, or delete it with --config'));
    }
    return findings;
  });
}

/** libvirt allows no MAC in an IPv6 entry. */
function lacksMac({ ip, mac }: LibvirtDhcpHost): boolean {
  return mac === undefined && !ip.includes(':');
}

function macWarning(
  network: string,
  { ip, hostname = '' }: LibvirtDhcpHost,
  isStored: boolean,
  domains: readonly DomainDefinition[],
): Diagnosis {
  const nics = domains.find(({ name }) => name === hostname)?.interfaces ?? [];
  const mac = nics.find((nic) => nic.network === network)?.mac ?? 'MAC';
  const entry = shellWord(`<host mac="${mac}" name="${escape(hostname)}" ip="${ip}"/>`);
  const command = `virsh net-update ${shellWord(network)} modify ip-dhcp-host ${entry} --live${isStored ? ' --config' : ''}`;
  const what = `the static host ${hostname} of the network ${network} has no MAC, so no VM gets ${ip}`;
  return warning(ABOUT, what, `add the MAC of the VM: ${command}`);
}

function isAmong(hosts: readonly LibvirtDhcpHost[], { ip, mac }: LibvirtDhcpHost): boolean {
  return hosts.some((each) => each.ip === ip && each.mac === mac);
}

function listOf(hosts: readonly LibvirtDhcpHost[]): string {
  return hosts.map(({ ip, mac = 'no MAC' }) => `${ip} (${mac})`).join(', ');
}
