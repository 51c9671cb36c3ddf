// Finds the addresses and interfaces with which the firewall of a binding is tested.
import type { AgentStatus } from '../../../features/hypervisors/agent/status.ts';
import { isIn } from '../../../features/hypervisors/dnsmasq/datagrams.ts';
import { readOwnAddresses } from '../../../base/linux/own-addresses.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { contains, firstHost, lastHost, parseCidr } from '../../../base/net/cidr.ts';
import { below, rootOf } from '../../../base/linux/libvirt/definition.ts';
import { Libvirtd } from '../../setup/libvirt/libvirtd.ts';
import type { Programs } from '../../setup/programs.ts';
import { type Diagnosis, unknown } from '../diagnosis.ts';
import { requestOffer } from '../offer.ts';
import { servedLines } from '../served-lines.ts';
import { checkFirewall, FIREWALL, NEEDS_SUBNET } from './firewall.ts';

type ServedBinding = AgentStatus['bindings'][number];

interface TestedBinding extends Pick<ServedBinding, 'dnsmasq' | 'bridge' | 'libvirt_network' | 'networks'> {
  /** The IPv4 DNS servers that guests will get, if the agent has not written dnsmasq's options yet. */
  readonly dnsServers?: readonly string[];
}

/** @param preferred the guest addresses to send the test packets from; by default, those of any served VMs are used */
export async function checkFirewallOf(
  binding: TestedBinding,
  programs: Programs,
  preferred: readonly string[] = [],
): Promise<Diagnosis[]> {
  const { dnsmasq, bridge: named, libvirt_network, networks } = binding;
  const name = named ?? libvirt_network ?? dnsmasq;
  const cidr = networks.flatMap((text) => parseCidr(text) ?? []).find(({ family }) => family === 4);
  const own = cidr && readOwnAddresses().find((address) => contains(cidr, address));
  const bridge = named ?? own?.devices[0];
  // libvirt adds the rules that open its network only when it starts that network.
  if (bridge === undefined || (libvirt_network !== undefined && !own)) {
    return [unknown(FIREWALL, `${name}: ${NEEDS_SUBNET}`)];
  }

  const getsOffer = async () => {
    const answer = await requestOffer(bridge, dnsmasq, programs);
    return 'obstacle' in answer ? undefined : answer.offered !== undefined;
  };
  // Without a bridge in the binding, the requests may come through a relay.
  const path = { bridge, networks, getsOffer: cidr && named !== undefined ? getsOffer : undefined };
  if (!cidr || !own || cidr.prefixLength > 30) {
    return checkFirewall({ ...path, layout: undefined, usesHostDns: true }, programs);
  }

  // The address is the third field of each line in dnsmasq's DHCP hosts file.
  const served = servedLines(dnsmasq, 'dhcp').map((line) => line.split(',')[2] ?? '');
  const spare = [lastHost(cidr), lastHost(cidr) - 1n, firstHost(cidr)].map((value) => formatAddress(4, value));
  const [guestIp = '', neighborIp] = new Set(
    [...preferred, ...served, ...spare].filter((ip) => ip !== own.ip && isIn(cidr, ip)),
  );

  const resolvers =
    binding.dnsServers ??
    servedLines(dnsmasq, 'options').flatMap((line) => line.split('option:dns-server,')[1]?.split(',') ?? []);
  // To dnsmasq, 0.0.0.0 means its own address.
  const usesHostDns = resolvers.length === 0 || resolvers.some((ip) => ip === own.ip || ip === '0.0.0.0');

  let uplink: string | undefined;
  try {
    uplink = libvirt_network === undefined ? undefined : await natUplinkOf(libvirt_network, programs);
  } catch (error) {
    return [unknown(FIREWALL, `${name}: cannot tell whether it needs NAT: ${(error as Error).message}`)];
  }

  const layout = { bridge, prefixLength: cidr.prefixLength, hostIp: own.ip, guestIp, neighborIp, uplink };
  return checkFirewall({ ...path, layout, usesHostDns }, programs);
}

/** Returns the interface through which a libvirt network's NAT traffic leaves, or undefined for a network without NAT. */
async function natUplinkOf(network: string, programs: Programs): Promise<string | undefined> {
  const xml = (await new Libvirtd(programs).networks()).find(({ name }) => name === network)?.live;
  const [forward] = xml === undefined ? [] : below(rootOf(xml), 'forward');
  if (!forward || (forward.attributes.mode ?? 'nat') !== 'nat') return undefined;
  return (
    forward.attributes.dev ?? / dev (\S+)/.exec(await programs.run('ip', 'route', 'show', 'default'))?.[1] ?? 'uplink'
  );
}
