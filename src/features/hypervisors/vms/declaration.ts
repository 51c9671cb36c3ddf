import type { MarksChange } from '../../../core/own-labels.ts';
import type { VmHostReport } from '../../../core/pool/decide/host.ts';
import type { Attributes } from '../../../core/pool/events/events.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { AllocationResult } from '../../../core/allocations/request-types.ts';
import type { NamesChange } from './names.ts';
import type { VmReference } from './vm.ts';

/** All NICs that a VM should have. */
export interface Declaration extends VmReference {
  readonly nics: readonly DeclaredNic[];
  /** The new host name. Undefined leaves it unchanged, and null removes it. */
  readonly hostname?: string | null | undefined;
  readonly names?: NamesChange;
  /**
   * The declaring instance, such as a Terraform resource. It takes the VM over from the previous instance, whose removal then releases
   * nothing. Undefined leaves the instance unchanged.
   */
  readonly instance?: string | undefined;
  /** The description of each listed address. Undefined leaves it unchanged, and null removes it. */
  readonly description?: string | null | undefined;
  /** The host on which the VM runs. Undefined leaves it unchanged. */
  readonly report?: VmHostReport | undefined;
  /** The host from which the VM migrates, if its addresses do not name that host. Only the requests of agents set it. */
  readonly source?: string | undefined;
  /** Takes the VM from the host that has it, without a migration. */
  readonly force?: boolean | undefined;
  /**
   * Lets the `ips` of a NIC replace its current addresses. Undefined, rather than false, means that the caller, such as an agent, cannot
   * set this option, so errors do not recommend it.
   */
  readonly replace?: boolean | undefined;
  /** Lets the `ips` of a NIC lie outside the ranges of its networks. */
  readonly outsideRanges?: boolean | undefined;
  /** Lets the `ips` of a NIC lie in a reservation for nobody in particular. Only the requests of agents set it. */
  readonly inReservation?: boolean | undefined;
  /** Lets the `ips` of a NIC be excluded. Only the requests of agents set it. */
  readonly inExclusion?: boolean | undefined;
  /** Lets a network that is not active take the demanded addresses, because a guest already has them. */
  readonly isInUse?: boolean;
  /** The new epoch of all addresses that name a host. Only the requests of agents set it. */
  readonly epoch?: number | undefined;
  /** Links the VM to a domain, or keeps it linked. Only the requests of agents set it. */
  readonly link?: Link | undefined;
  /** Starts or renews a lease of this many seconds for each address. If undefined, leases stay unchanged or get the pool's default. */
  readonly ttl?: number | undefined;
  /** The key of the CNI attachment that makes this declaration. */
  readonly workload?: string;
  /** Returns the marks of a CNI attachment for a listed address, given its current attributes, if any. It may throw to refuse. */
  readonly marksOf?: (current: Attributes | undefined) => MarksChange;
  /** Called with each declared address as it would be committed. It may throw to refuse the declaration. */
  readonly check?: (address: AllocationResult) => void;
}

interface Link {
  /** The UUID of the domain, in lower case. */
  readonly uuid: string;
  /** The allocations of the VM that belong to the domain from now on. The declaration concerns no others. */
  readonly allocations: readonly LocatedAllocation[];
  /** The allocations that the domain has under its UUID, and that are released. */
  readonly superseded: readonly LocatedAllocation[];
}

export interface DeclaredNic {
  readonly name: string;
  /** The NIC's position among the NICs of the VM, from 0. Defaults to its position in the declaration. */
  readonly position?: number | undefined;
  /** The networks, each by ID, name, or CIDR. The NIC has one address in each. */
  readonly networks: readonly string[];
  /** The VRF of these networks. Defaults to the VRF of the declaration, or else to the only VRF that has them. */
  readonly vrf?: string | undefined;
  /** The NIC's MAC. Undefined leaves it unchanged. So does `auto`, but if the NIC has no MAC, one is derived from its first address. */
  readonly mac?: string | undefined;
  /** The requested addresses, at most one in each network. */
  readonly ips?: readonly string[] | undefined;
  /** Allocations without an owner that the NIC gets instead of new addresses. Only the requests of agents set it. */
  readonly claims?: readonly LocatedAllocation[] | undefined;
  /** The name of the pool from which new addresses come. It is ignored in networks that have no such pool. */
  readonly pool?: string | undefined;
  /** Whether the NIC has the default route. Undefined leaves that unchanged. */
  readonly primary?: boolean | undefined;
  /** Which of the NIC's networks provide the gateway. An empty list allows all of them, and undefined leaves the choice unchanged. */
  readonly primaryNetworks?: readonly string[] | undefined;
  /** Set if the NIC is added beside the VM's unnamed NIC, whose address it must not take over. */
  readonly isAdditional?: boolean;
}
