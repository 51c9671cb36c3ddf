// The part of `ippool why` that works only on the VM's host.
import { hypervisorOf, usesHook } from '../../features/hypervisors/agent/settings.ts';
import { isGuestRunning } from '../../api/wording/chain-words.ts';
import type { Chain } from '../../api/schemas/why.ts';
import type { Vm } from '../../client/client.ts';
import { isIn } from '../../features/hypervisors/dnsmasq/datagrams.ts';
import { parseCidr } from '../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { localAgent } from '../connect/agent-target.ts';
import { readAgentStatus } from '../setup/agent-status.ts';
import { Programs } from '../setup/programs.ts';
import type { Diagnosis } from './diagnosis.ts';
import { checkFirewallOf } from './firewall/binding.ts';
import { probeVm, type VmProbe } from './vm-probes.ts';

interface HostFindings {
  /** The name of this host, if its agent does not answer. The service notices that only after several missed reports. */
  readonly silentHost?: string;
  /** The findings about the firewall. This command checks it, because the agent lacks the permission to read it. */
  readonly firewall: readonly Diagnosis[];
  /** Absent unless the guest is running on this host. */
  readonly probes?: readonly VmProbe[];
}

/** Checks the agent, the firewall, and the guest on a VM's host. It returns no findings unless this process runs as root on that host. */
export async function checkHostOfVm(chain: Chain, vm: Vm | undefined, env: NodeJS.ProcessEnv): Promise<HostFindings> {
  const firewall: Diagnosis[] = [];
  const settings = process.getuid?.() === 0 ? localAgent() : undefined;
  const seemsOnline = chain.links.some(({ link, status }) => link === 'agent' && status === 'ok');
  if (!vm || !settings || !usesHook(settings) || !seemsOnline) return { firewall };

  const { host, nics } = vm;
  const status = await readAgentStatus(settings.socket);
  if (host !== (status?.agent ?? settings).host) return { firewall };
  if (!status) return { silentHost: host, firewall };
  if (!isGuestRunning(chain)) return { firewall };

  const { bindings } = status.agent;
  const programs = new Programs(env);
  const served = bindings.flatMap(({ dnsmasq, bridge, networks }) => {
    const vrf = settings.bindings.find((each) => each.dnsmasq === dnsmasq)?.vrf ?? DEFAULT_VRF;
    return networks.map((cidr) => ({ cidr, vrf, bridge }));
  });
  const probes = await probeVm(vm, served, hypervisorOf(settings), programs);

  const ips = nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
  for (const binding of bindings) {
    const cidrs = binding.networks.flatMap((text) => parseCidr(text) ?? []);
    const own = ips.filter((ip) => cidrs.some((cidr) => isIn(cidr, ip)));
    if (own.length > 0) firewall.push(...(await checkFirewallOf(binding, programs, own)));
  }
  return { firewall, probes };
}
