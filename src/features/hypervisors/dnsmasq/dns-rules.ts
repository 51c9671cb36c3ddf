// dnsmasq resolves names for anyone who reaches its interface, and has no setting that limits its clients to some subnets. So a table of
// nftables does that. The agent may not change nftables, so it only writes the file, which config/ippool-dnsmasq@.service loads.
import { formatCidr } from '../../../base/net/cidr.ts';
import type { DnsmasqSubnet } from './entry.ts';

export const DNS_RULES_FILE = 'dns.nft';
export const DNS_TABLE_PREFIX = 'ippool-dns-';

/** No host on the internet has one of these addresses. A LAN's resolver may forward the VMs' domain from one. */
export const NOT_PUBLIC: readonly string[] = [
  '10.0.0.0/8',
  '100.64.0.0/10',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.168.0.0/16',
  'fc00::/7',
  'fe80::/10',
];

/** Returns the input of `nft -f` that creates or replaces a bridge's table; undefined if nft cannot have that name. */
export function dnsRulesText(bridge: string, subnets: readonly DnsmasqSubnet[]): string | undefined {
  if (!/^[\w.-]+$/.test(bridge)) return undefined;

  const table = `table inet ${DNS_TABLE_PREFIX}${bridge}`;
  const clients = [...NOT_PUBLIC, ...subnets.map(({ cidr }) => formatCidr(cidr)).sort()];
  return `# Written by ippool, which overwrites any changes. Only these subnets may query dnsmasq on ${bridge}.
${table}
delete ${table}
${table} {
  chain clients {
${clients.map((cidr) => `    ${cidr.includes(':') ? 'ip6' : 'ip'} saddr ${cidr} accept`).join('\n')}
    # A DNS server at an address of another interface is not ours.
    fib daddr . iif type local counter drop
  }
  chain input {
    type filter hook input priority 0; policy accept;
    iifname "${bridge}" udp dport 53 jump clients
    iifname "${bridge}" tcp dport 53 jump clients
  }
}
`;
}
