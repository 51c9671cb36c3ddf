// Tells the user how to let traffic through the firewall that is active. ippool never runs these commands. Those for ufw
// put their rule first, because an earlier rule that denies the traffic would prevail.
import { overlaps, parseCidr } from '../../../base/net/cidr.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import type { Programs } from '../../setup/programs.ts';
import { firewallAdvice, guestRules, isProxmoxFirewall } from '../../setup/proxmox/firewall.ts';
import { readRulesText } from './rules.ts';

/** The server's UDP port, and firewalld's name for it. */
const DHCP_V4 = { port: 67, service: 'dhcp' } as const;
const DHCP_V6 = { port: 547, service: 'dhcpv6' } as const;

/** The programs whose commands ippool knows. */
type Frontend = 'ufw' | 'firewalld';

/** Recognizes the program that has written the rules. firewalld may write them with nftables or with iptables. */
export function frontendOf(rules: string): Frontend | undefined {
  if (rules.includes('ufw-user-input')) return 'ufw';
  return /table inet firewalld|INPUT_ZONES/.test(rules) ? 'firewalld' : undefined;
}

/**
 * Says how to let the guests of a bridge reach DHCP and DNS. DNS is opened only to their subnets, because the bridge may hold a public NIC.
 * DHCP cannot be limited so, because a first request comes from 0.0.0.0.
 *
 * @param networks the networks of a binding; setup writes CIDRs there, but a user may have written names
 */
export async function guestAccessAdvice(
  bridge: string,
  networks: readonly string[],
  rules: string,
  programs: Programs,
): Promise<string> {
  if (isProxmoxFirewall(rules)) return firewallAdvice(guestRules(bridge, networks));
  const subnets = networks.map((text) => (parseCidr(text) ? text : 'SUBNET'));
  const dhcp = [...new Set(subnets.map((subnet) => (isV6(subnet) ? DHCP_V6 : DHCP_V4)))];

  switch (frontendOf(rules)) {
    case 'ufw':
      return [
        ...dhcp.map(({ port }) => `to any port ${port} proto udp`),
        ...subnets.map((subnet) => `from ${subnet} to any port 53`),
      ]
        .map((rule) => `ufw prepend allow in on ${shellWord(bridge)} ${rule}`)
        .join(' && ');
    case 'firewalld': {
      const dnsRules = subnets.map(
        (subnet) => `rule family=ipv${isV6(subnet) ? 6 : 4} source address=${subnet} service name=dns accept`,
      );
      const changes = [
        dhcp.map(({ service }) => `--add-service=${service}`).join(' '),
        dnsRules.map((rule) => `--add-rich-rule='${rule}'`).join(' '),
      ];
      const zones = await zonesOf(bridge, subnets, programs);
      return firewalldCommand(
        ...zones.flatMap((zone) => changes.map((flags) => (zone ? `--zone=${shellWord(zone)} ${flags}` : flags))),
      );
    }
    case undefined: {
      const ports = dhcp.map(({ port }) => `UDP port ${port}`).join(' and ');
      return `let this host's firewall accept ${ports} from ${bridge}, and UDP and TCP port 53 from ${subnets.join(' and ')} on that bridge`;
    }
  }
}

/** Says how to let traffic pass between the ports of a bridge. */
export function bridgedTrafficAdvice(name: string, rules: string): string {
  const bridge = shellWord(name);
  const frontend = frontendOf(rules);
  if (frontend === 'ufw') return `ufw route prepend allow in on ${bridge} out on ${bridge}`;
  if (frontend === 'firewalld' && !rules.includes('DOCKER')) {
    const zone = `--zone="$(firewall-cmd --get-zone-of-interface=${bridge} || firewall-cmd --get-default-zone)"`;
    // A zone that the site has created does not forward between its own interfaces.
    return firewalldCommand(`--add-interface=${bridge} ${zone}`, `--add-forward ${zone}`);
  }
  return `accept it in your firewall's saved rules. This command does it only until the next reboot: iptables -I FORWARD -i ${bridge} -o ${bridge} -j ACCEPT`;
}

/** Returns the note that asks to open a port of the service. @param users who must reach it, such as `the other hosts` */
export async function openPortNote(port: number, users: string, programs: Programs): Promise<string> {
  const frontend = frontendOf(await readRulesText(programs));
  if (frontend === undefined) return `Open TCP port ${port} in your firewall for ${users}.`;

  const offer = `Open TCP port ${port} for ${users}. This command opens it to every address`;
  if (frontend === 'ufw') return `${offer}: ufw prepend allow ${port}/tcp`;
  return `${offer} in firewalld's default zone: ${firewalldCommand(`--add-port=${port}/tcp`)}`;
}

/**
 * Makes each change twice, for now and for later boots. A reload instead would drop the user's temporary rules.
 *
 * @param changes the flags of each call, because one call can make only one kind of change
 */
function firewalldCommand(...changes: readonly string[]): string {
  return changes.map((flags) => `firewall-cmd ${flags} && firewall-cmd --permanent ${flags}`).join(' && ');
}

/**
 * Returns firewalld's zones for the guests' packets: that of the bridge, and any whose sources include guests. Once a guest has its address,
 * the latter take precedence. Undefined stands for the default zone.
 */
async function zonesOf(
  bridge: string,
  subnets: readonly string[],
  programs: Programs,
): Promise<(string | undefined)[]> {
  const listing = programs.find('firewall-cmd') && (await programs.attempt('firewall-cmd', '--get-active-zones'));
  // Each zone's name is followed by indented lines with its interfaces and sources.
  const zones = (listing ? listing.stdout : '').split(/^(?=\S)/m).map((text) => text.split(/\s+/));
  const cidrs = subnets.flatMap((text) => parseCidr(text) ?? []);
  const hasGuests = (word: string) => {
    const source = parseCidr(word);
    return source !== undefined && cidrs.some((cidr) => overlaps(cidr, source));
  };

  const own = zones.find((words) => words.includes(bridge, 1));
  return [own, ...zones.filter((words) => words !== own && words.some(hasGuests))].map((words) => words?.[0]);
}

function isV6(subnet: string): boolean {
  return subnet.includes(':');
}
