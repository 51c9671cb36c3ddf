// The part of `ippool why` that works only on the VM's host, because the agent has no right to read the firewall.
import type { Client } from '../../../client/client.ts';
import { localAgent } from '../../connect/agent-target.ts';
import { readAgentStatus } from '../../setup/agent-status.ts';
import { Programs } from '../../setup/programs.ts';
import { isIn } from '../../../dnsmasq/datagrams.ts';
import { parseCidr } from '../../../net/cidr.ts';
import type { Diagnosis } from '../diagnosis.ts';
import { checkFirewallOf } from './binding.ts';

/** Empty unless this process is root on the host of the VM. */
export async function checkFirewallOfVm(client: Client, id: string, env: NodeJS.ProcessEnv): Promise<Diagnosis[]> {
  const socket = process.getuid?.() === 0 ? localAgent()?.socket : undefined;
  const status = socket === undefined ? undefined : await readAgentStatus(socket);
  if (!status) return [];
  const { host, nics } = await client.vms.get(id);
  const ips = nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
  const findings: Diagnosis[] = [];
  for (const binding of host === status.agent.host ? status.agent.bindings : []) {
    const cidrs = binding.networks.flatMap((text) => parseCidr(text) ?? []);
    const own = ips.filter((ip) => cidrs.some((cidr) => isIn(cidr, ip)));
    if (own.length > 0) findings.push(...(await checkFirewallOf(binding, new Programs(env), own)));
  }
  return findings;
}
