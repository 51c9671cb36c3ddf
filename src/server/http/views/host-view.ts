import { problemListsOf } from '../../../api/values/host-problems.ts';
import type { Host, HostFeedMessage, HostVm, ServedNetwork } from '../../../api/schemas/hosts.ts';
import type { Hypervisor } from '../../../api/schemas/hypervisors.ts';
import { rangesOf } from '../../../core/pool/network/ranges.ts';
import type { ResolvedBinding } from '../../../features/hypervisors/hosts/bindings.ts';
import type { FeedMessage } from '../../../features/hypervisors/hosts/feed/message.ts';
import type { KnownHost } from '../../../features/hypervisors/hosts/hypervisors.ts';
import type { VmOnHost } from '../../../features/hypervisors/hosts/local-vm.ts';
import type { HostStatus } from '../../../features/hypervisors/hosts/status.ts';
import { guestMetadataOf } from '../../../features/ipam/networks/networks.ts';
import { VmViews } from './vm-view.ts';

type Guarded = Readonly<Record<'guarded' | 'idle', readonly string[]>>;

const timeOf = (time: number | undefined) => (time === undefined ? null : new Date(time).toISOString());

export function viewHost(host: HostStatus): Host {
  const { name, status, lastSeen, version, networks, problems, isInStep, restoredAt, holds, missing } = host;
  return {
    name,
    status,
    last_seen: new Date(lastSeen).toISOString(),
    ...(host.guestProblems.length > 0 && { guest_problems: [...host.guestProblems] }),
    in_step: isInStep,
    ...problemListsOf(problems),
    networks: networks.map(({ id, cidrText, vrf, settings: { name = '' } }) => {
      const settings = host.settings.get(id);
      return { id, cidr: cidrText, vrf, name, ...(settings && { settings }) };
    }),
    held_addresses: host.holdCount,
    restored_at: timeOf(restoredAt),
    agent_version: version ?? null,
    ...(holds && {
      holds: holds.map(({ id, network, offset, owner, kept }) => ({
        id,
        vrf: network.vrf,
        ip: network.ipAt(offset),
        vm_id: owner.vm_id,
        kept_by: kept?.by ?? null,
        snapshot: kept?.name ?? null,
      })),
    }),
    ...(host.filterFindings && { filter_findings: [...host.filterFindings] }),
    ...(host.wrongLeases.length > 0 && { wrong_leases: [...host.wrongLeases] }),
    missing_vms: [...missing],
  };
}

export function viewHypervisor({ name, agent, reporter, isRetired }: KnownHost, vms: number | null): Hypervisor {
  const { programs = [], heardAt, isAwaited = false, obstacle } = reporter ?? {};
  const obstacles = obstacle === undefined ? [] : [`${name} has reported, but ${obstacle}`];
  if (!agent) {
    const status = isRetired ? 'retired' : 'no_agent';
    return { name, status, last_seen: timeOf(heardAt), problems: obstacles, vms, awaited: isAwaited, programs };
  }

  const host = viewHost({
    ...agent,
    problems: [...agent.problems, ...obstacles.map((text) => ({ kind: 'other', text }))],
  });
  return {
    ...host,
    vms,
    awaited: isAwaited || agent.restoredAt !== undefined,
    programs: [...new Set(['agent', ...programs] as const)],
  };
}

export function viewBinding(
  { networks, realms, zones, problems }: ResolvedBinding,
  resolversOf: (network: ResolvedBinding['networks'][number]) => string[],
  guardedOf: (network: ResolvedBinding['networks'][number]) => Guarded | undefined,
  dnsGroups: ReadonlyMap<string | undefined, string>,
): {
  networks: ServedNetwork[];
  problems: string[];
} {
  const views = networks.map((network, index) => {
    const { cidrText, gatewayText, settings } = network;
    const dns_group = dnsGroups.get(zones[index]);
    const other_resolvers = resolversOf(network);
    const { guarded, idle = [] } = guardedOf(network) ?? {};
    const ranges = rangesOf({ ...settings, cidr: cidrText });
    return {
      cidr: cidrText,
      gateway: gatewayText ?? null,
      ...guestMetadataOf(settings.meta),
      ...(realms[index] !== 0 && { realm: String(realms[index]) }),
      ...(dns_group !== undefined && { dns_group }),
      ...(other_resolvers.length > 0 && { other_resolvers }),
      ranges: ranges.length > 0 ? [...ranges] : [cidrText],
      ...(guarded && { guarded: [...guarded] }),
      ...(idle.length > 0 && { idle: [...idle] }),
    };
  });
  return { networks: views, problems: problems.map(({ text }) => text) };
}

/** Converts the VMs of a host to bodies of responses. */
export class HostVmViews {
  readonly #vms = new VmViews();

  readonly vm = ({ vm, dhcp, held, epoch, awaited, filter, isExempt }: VmOnHost): HostVm => ({
    vm: this.#vms.vm(vm),
    dhcp: dhcp.map(({ network, allocation, ip, mac, name, isTemporary, isGuarded, renewAt }) => ({
      vrf: network.vrf,
      ip,
      network: network.cidrText,
      nic: allocation.nic,
      mac,
      name: name ?? null,
      temporary: isTemporary,
      guarded: isGuarded,
      expires_at: timeOf(allocation.attributes.expires_at),
      ...(renewAt !== undefined && { renew_at: new Date(renewAt).toISOString() }),
    })),
    held: held.map(({ id, network, offset, isAfterRestore }) => ({
      id,
      vrf: network.vrf,
      ip: network.ipAt(offset),
      ...(isAfterRestore && { after_restore: true }),
    })),
    epoch,
    ...(awaited && { awaited }),
    ...(filter && { filter }),
    ...(isExempt && { exempt: true }),
  });

  readonly message = ({ names, vms, stale, isComplete }: FeedMessage): HostFeedMessage => ({
    names: [...names],
    vms: vms.map(this.vm),
    ...(stale && { stale: [...stale] }),
    complete: isComplete,
  });
}
