import { plural } from '../../base/plural.ts';
import { unpinCommand } from '../../pool/network/pins.ts';
import { type LibvirtDhcpHost, parseNetworkXml } from '../../linux/libvirt/definition.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { Libvirtd, LibvirtNetwork } from '../setup/libvirt/libvirtd.ts';
import { type Diagnosis, offer, unknown, warning } from './diagnosis.ts';

const ABOUT = 'Pins';

/**
 * Lists the `<host>` entries of bound networks that no domain uses, and those that ippool cannot see yet. The agent reports the entries
 * that contradict a VM's address.
 */
export async function checkPins(networks: readonly LibvirtNetwork[], libvirtd: Libvirtd): Promise<Diagnosis[]> {
  const all = networks.map(({ name, stored, live = stored }) => ({
    name,
    live: parseNetworkXml(live).hosts,
    stored: parseNetworkXml(stored).hosts,
  }));
  if (all.every(({ live, stored }) => live.length + stored.length === 0)) return [];
  let macs: ReadonlySet<string | undefined>;
  try {
    macs = new Set((await libvirtd.domains()).flatMap(({ interfaces }) => interfaces.flatMap(({ mac }) => mac ?? [])));
  } catch (error) {
    return [unknown(ABOUT, (error as Error).message)];
  }
  return all.flatMap(({ name, live, stored }) => {
    const findings: Diagnosis[] = [];
    const unused = live.filter(({ mac }) => !macs.has(mac));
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

function isAmong(hosts: readonly LibvirtDhcpHost[], { ip, mac }: LibvirtDhcpHost): boolean {
  return hosts.some((each) => each.ip === ip && each.mac === mac);
}

function listOf(hosts: readonly LibvirtDhcpHost[]): string {
  return hosts.map(({ ip, mac = 'no MAC' }) => `${ip} (${mac})`).join(', ');
}
