import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { findResized } from './bindings.ts';
import type { LastStart } from './holds.ts';
import type { LocalVms } from './local-vm.ts';
import type { HostOptions } from './options.ts';

/** A NIC as a hypervisor knows it: by its MAC. */
interface LocalNic {
  readonly mac: string;
  readonly networks: readonly string[];
  readonly vrf?: string | undefined;
  /** The name for a new NIC. It is used only if the VM has no NIC with this name yet. */
  readonly name?: string | undefined;
  readonly ips?: readonly string[] | undefined;
}

/** A NIC with the networks that it names, and the served networks into which they are renumbered. */
export type ResolvedNic = LocalNic & { readonly resolved: readonly Network[] };

/** What an agent reports about a VM. */
export interface LocalRequest {
  readonly vmId: string;
  readonly hostname?: string | undefined;
  readonly nics: readonly LocalNic[];
  /**
   * Why the agent reports the VM. For `start` and `migrate`, `nics` lists all NICs in the host's networks, and for `attach` only some.
   * `recover` lists addresses that the host serves and the pool has lost. `link` lists the NICs of a stopped domain, and only links
   * that domain.
   */
  readonly reason: 'start' | 'migrate' | 'attach' | 'recover' | 'link';
  readonly force: boolean;
  /** Set if the host claims a guest that has started without the service: the seconds since that start. See takeovers.ts. */
  readonly runningFor?: number | undefined;
  /** The epoch that the agent has seen last. Other programs may send none. */
  readonly epoch: number | undefined;
  /** The hosts that the service has asked about the VM, and that no longer run it. The service sets this field, not the agent. */
  readonly vacated?: readonly string[];
  /** Set by the service from the history; see last-start.ts. */
  readonly lastStart?: LastStart | undefined;
}

/** A domain that an agent reports. */
export interface ReportedDomain {
  readonly id: string;
  readonly local: LocalVms;
  readonly nics: readonly ResolvedNic[];
  /** Whether the domain has no other NICs in the host's networks. Only a start shows that. */
  readonly listsAllNics: boolean;
  readonly force: boolean;
  /** Whether the agent is registering the domain again after a restore. The backup may then place it on any host. */
  readonly isRestored: boolean;
  /** Facts from the history. Undefined until link-history.ts has read them. */
  readonly past?: DomainPast;
}

/** Facts from the history about a domain, and about the VM that has the domain's MACs. */
export interface DomainPast {
  /** If the VM with the domain's MACs already has another domain (the predecessor), the hosts on which that domain was last placed. */
  readonly hostsOfPredecessor: readonly { readonly name: string; readonly isDeleted: boolean }[];
  /** Whether the addresses with the domain's MACs were linked to this domain earlier, before the domain lost those NICs. */
  readonly wasLinked: boolean;
  /**
   * The addresses that a host's token has allocated under the domain's ID, and that no agent has started. Empty if that ID is a UUID rather
   * than a name.
   */
  readonly madeByHosts: readonly LocatedAllocation[];
}

/** @throws PoolError `network_not_found` */
export function domainOf(
  { visibility }: HostOptions,
  scope: Scope,
  local: LocalVms,
  request: LocalRequest,
): ReportedDomain {
  const nics = request.nics.map((nic) => {
    const vrf = nic.vrf ?? DEFAULT_VRF;
    const current = (text: string) =>
      visibility.findNetwork(scope, text, vrf)
        ? text
        : (findResized(visibility, scope, { text, vrf }, local.served.all)?.cidrText ?? text);
    const networks = [...new Set(nic.networks.map(current))];
    const named = networks.map((text) => visibility.resolveNetwork(scope, text, vrf));
    return { ...nic, vrf, networks, resolved: local.served.withSuccessors(named) };
  });
  const isRestored = request.reason === 'recover' && local.mustRegister(request.vmId);
  return { id: request.vmId, local, nics, listsAllNics: request.reason === 'start', force: request.force, isRestored };
}

export function networksOfNics(nics: readonly ResolvedNic[]): Network[] {
  return nics.flatMap(({ resolved }) => resolved);
}
