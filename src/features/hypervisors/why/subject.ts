import type { RuleSwitches } from '../../checks/switches.ts';
import type { RenumberingTable } from '../../../core/renumbering/table.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { HostTable } from '../host-state/table.ts';
import type { LocalDhcp } from '../holds/dhcp-servers.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Hosts } from '../hosts/hosts.ts';
import type { Vm } from '../vms/vm.ts';
import type { Core } from '../../../core/engine/core.ts';

/** The state of the updates of the site's DNS server. */
export interface SiteDnsStatus {
  readonly active: boolean;
  readonly zones: readonly {
    readonly zone: string;
    readonly lag_seconds: number;
    readonly error: string | null;
    readonly failed_names: number;
    readonly problems: readonly string[];
    readonly problem_details: readonly { readonly name: string; readonly ip?: string }[];
  }[];
}

/** The services and tables from which the checks of the links read their facts. */
export interface Sources extends Core {
  readonly hosts: HostTable;
  readonly statuses: Pick<Hosts, 'statusOf'>;
  readonly renumberings: RenumberingTable;
  readonly switches?: RuleSwitches | undefined;
  readonly localDhcp?: LocalDhcp | undefined;
  readonly siteDns?: (() => SiteDnsStatus | undefined) | undefined;
}

/** One address of a VM, as a caller asks about it. */
export interface WhySubject extends LocatedAllocation {
  readonly scope: Scope;
  readonly vm: Vm;
  readonly ip: string;
  /** The host that serves the address: the host that the allocation names, or else the host of its VM. */
  readonly host: string | undefined;
  /** Milliseconds since 1970. */
  readonly now: number;
}

export function subjectsOf(scope: Scope, vm: Vm, now: number): WhySubject[] {
  return vm.nics
    .flatMap(({ addresses }) => addresses)
    .map(({ network, allocation }) => {
      const host = allocation.attributes.host ?? vm.host;
      return { scope, vm, now, network, allocation, host, ip: network.ipAt(allocation.offset) };
    });
}
