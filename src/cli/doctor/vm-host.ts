// The part of `ippool why` that works only on the VM's host.
import { usesHook } from '../../agent/settings.ts';
import { isRunning } from '../../api/chain-words.ts';
import type { Chain } from '../../api/schemas/why.ts';
import type { Client } from '../../client/client.ts';
import { isIn } from '../../dnsmasq/datagrams.ts';
import { parseCidr } from '../../net/cidr.ts';
import { localAgent } from '../connect/agent-target.ts';
import { readAgentStatus } from '../setup/agent-status.ts';
import { Programs } from '../setup/programs.ts';
import type { Diagnosis } from './diagnosis.ts';
import { checkFirewallOf } from './firewall/binding.ts';

interface HostFindings {
  /** The name of this host, if its agent does not answer. The service notices that only after several missed reports. */
  readonly silentHost?: string;
  /** The agent has no right to read the firewall. */
  readonly firewall: readonly Diagnosis[];
}

/** Finds nothing unless this process is root on the host of the VM. */
export async function checkHostOfVm(
  client: Client,
  chain: Chain,
  vrf: string | undefined,
  env: NodeJS.ProcessEnv,
): Promise<HostFindings> {
  const firewall: Diagnosis[] = [];
  const settings = process.getuid?.() === 0 ? localAgent() : undefined;
  const seemsOnline = chain.links.some(({ link, status }) => link === 'agent' && status === 'ok');
  if (!settings || !usesHook(settings) || !seemsOnline) return { firewall };
  const { host, nics } = await client.vms.get(chain.vm_id, { vrf });
  const status = await readAgentStatus(settings.socket);
  if (host !== (status?.agent ?? settings).host) return { firewall };
  if (!status) return { silentHost: host, firewall };
  const ips = nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
  for (const binding of isRunning(chain) ? status.agent.bindings : []) {
    const cidrs = binding.networks.flatMap((text) => parseCidr(text) ?? []);
    const own = ips.filter((ip) => cidrs.some((cidr) => isIn(cidr, ip)));
    if (own.length > 0) firewall.push(...(await checkFirewallOf(binding, new Programs(env), own)));
  }
  return { firewall };
}
