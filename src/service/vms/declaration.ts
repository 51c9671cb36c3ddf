import type { MarksChange } from '../../marks.ts';
import type { HostReport } from '../../pool/decide/host.ts';
import type { Attributes } from '../../pool/events.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import type { NamesChange } from './names.ts';
import type { VmReference } from './vm.ts';

/** All NICs that a VM should have. */
export interface Declaration extends VmReference {
  readonly nics: readonly DeclaredNic[];
  /** Undefined: unchanged; null: removed. */
  readonly hostname?: string | null | undefined;
  readonly names?: NamesChange;
  /** Takes the VM over from the instance that declared it before, whose removal then releases nothing. Undefined: unchanged. */
  readonly instance?: string | undefined;
  /** Of each listed address. Undefined: unchanged; null: removed. */
  readonly description?: string | null | undefined;
  /** Where the VM runs; undefined: unchanged. */
  readonly report?: HostReport | undefined;
  /** The host from which the VM migrates, if its addresses do not name that host. Only the requests of agents set it. */
  readonly source?: string | undefined;
  /** Takes the VM from the host that has it, without a migration. */
  readonly force?: boolean | undefined;
  /** Lets the `ips` of a NIC replace the addresses that it has. Undefined: the caller, such as an agent, has no such option. */
  readonly replace?: boolean | undefined;
  /** Lets the `ips` of a NIC lie outside the ranges of its networks. */
  readonly outsideRanges?: boolean | undefined;
  /** The new epoch of all addresses that name a host. Only the requests of agents set it. */
  readonly epoch?: number | undefined;
  /** Links the VM to a domain, or keeps it linked. Only the requests of agents set it. */
  readonly link?: Link | undefined;
  /** Starts or renews a lease for each address; seconds. Undefined: unchanged, or the default of the pool. */
  readonly ttl?: number | undefined;
  /** The marks of a CNI attachment for a listed address, given its attributes unless it is new. It may throw to refuse. */
  readonly marksOf?: (current: Attributes | undefined) => MarksChange;
  /** Sees each listed address as it would be committed. It throws to refuse the declaration. */
  readonly check?: (address: LocatedAllocation) => void;
}

interface Link {
  /** In lower case. */
  readonly uuid: string;
  /** The allocations of the VM that belong to the domain from now on. The declaration concerns no others. */
  readonly allocations: readonly LocatedAllocation[];
}

export interface DeclaredNic {
  readonly name: string;
  /** Its place among the NICs of the VM, from 0; undefined: its place in the declaration. */
  readonly position?: number | undefined;
  /** Each by ID, name, or CIDR. The NIC has one address in each. */
  readonly networks: readonly string[];
  /** The VRF of these networks; undefined: that of the declaration, or the only one that has them. */
  readonly vrf?: string | undefined;
  /** Undefined: unchanged; `auto`: unchanged, or derived from the first address if the NIC has no MAC. */
  readonly mac?: string | undefined;
  /** At most one address of each network. */
  readonly ips?: readonly string[] | undefined;
  /** Allocations without an owner that the NIC gets instead of new addresses. Only the requests of agents set it. */
  readonly claims?: readonly LocatedAllocation[] | undefined;
  /** Where new addresses come from, in those networks that have a pool of this name. */
  readonly pool?: string | undefined;
  /** Whether it has the default route; undefined: unchanged. */
  readonly primary?: boolean | undefined;
  /** Those of its networks that give the gateway. Empty: any; undefined: unchanged. */
  readonly primaryNetworks?: readonly string[] | undefined;
}
