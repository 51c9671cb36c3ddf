// Tells the user at the setup, before any VM exists, that this host's firewall will cut the guests off.
import { parseAddress } from '../../base/net/address.ts';
import type { Network } from '../../client/client.ts';
import { frontendOf } from '../doctor/firewall/advice.ts';
import { checkFirewallOf } from '../doctor/firewall/binding.ts';
import { mayBlock, readRulesText } from '../doctor/firewall/rules.ts';
import { readAgentStatus } from './agent-status.ts';
import { findNetwork } from './networks.ts';
import type { Setup, SetupPlan } from './plan.ts';
import { bindingOf, type SetupSegment } from './record.ts';

interface FirewallReport {
  readonly warnings: string[];
  /** About rules that may block guests, but cannot be tested. */
  readonly notes: string[];
}

/** Tests the firewall for each segment, and words the findings that have a remedy. */
export async function reportFirewall(
  { segments, networks }: SetupPlan,
  { service, programs }: Setup,
): Promise<FirewallReport> {
  const report: FirewallReport = { warnings: [], notes: [] };
  const rules = await readRulesText(programs);
  // libvirt opens its own networks, but its rules may not prevail over those of ufw or firewalld.
  const exposed = segments.filter(({ libvirt_network }) => libvirt_network === undefined || frontendOf(rules));
  if (!mayBlock(rules) || exposed.length === 0) return report;

  // The agent knows the current subnets of networks that have been resized.
  const served = (await readAgentStatus(service.settings.socket))?.agent.bindings ?? [];
  for (const segment of exposed) {
    const planned = { networks: [], ...bindingOf(segment), dnsServers: dnsServersOf(segment, networks) };
    const current = served.find(({ dnsmasq }) => dnsmasq === planned.dnsmasq) ?? planned;
    for (const { level, what, remedy } of await checkFirewallOf(current, programs)) {
      if (remedy === undefined) continue;
      if (level === 'problem') report.warnings.push(`Firewall on ${what}. Remedy: ${remedy}`);
      else report.notes.push(`Firewall on ${what}; ${remedy}`);
    }
  }
  return report;
}

/** Returns the IPv4 DNS servers that a segment's guests will get. A network that already exists keeps its own. */
function dnsServersOf({ networks: requests, vrf }: SetupSegment, existing: readonly Network[]): string[] {
  return requests
    .flatMap((request) => (findNetwork(existing, request.cidr, vrf) ?? request).dns_servers ?? [])
    .filter((ip) => parseAddress(ip)?.family === 4);
}
