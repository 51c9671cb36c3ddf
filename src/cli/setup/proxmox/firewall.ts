// Proxmox's firewall drops all traffic that a node's rules do not accept. DHCPfwd, DHCPv6, and DNS are macros of pve-firewall(8).
import { parseCidr } from '../../../base/net/cidr.ts';

/**
 * Returns the rules that let guests reach dnsmasq. The DHCP rules have no source, because a first request comes from 0.0.0.0.
 *
 * @param networks the networks of a binding; setup writes CIDRs there, but a user may have written names
 */
export function guestRules(bridge: string, networks: readonly string[]): string[] {
  const rules = networks.flatMap((text) => {
    const cidr = parseCidr(text);
    const dhcp = `IN ${cidr?.family === 6 ? 'DHCPv6' : 'DHCPfwd'}(ACCEPT) -i ${bridge}`;
    return [dhcp, `IN DNS(ACCEPT) -i ${bridge} -source ${cidr ? text : 'SUBNET'}`];
  });
  return [...new Set(rules)];
}

/** @param ruleset the rules in the kernel, which Proxmox writes with iptables or with nftables */
export function isProxmoxFirewall(ruleset: string): boolean {
  return ruleset.includes('PVEFW-HOST-IN') || ruleset.includes('table inet proxmox-firewall');
}

export function firewallAdvice(rules: readonly string[]): string {
  const list = new Intl.ListFormat('en').format(rules.map((rule) => `"${rule}"`));
  return `add ${list} under [RULES] in /etc/pve/firewall/cluster.fw`;
}
