import { PoolError } from '../../../../base/errors.ts';
import { guestIdOf } from '../../../../core/pool/owner/link.ts';
import type { LocatedAllocation } from '../../../../core/pool/allocation/located-allocation.ts';
import { foldVm, isUuid } from '../../../../base/uuid.ts';
import type { ExemptionEvent } from '../../host-state/filter.ts';
import type { HostTable } from '../../host-state/table.ts';
import { requireWholeSite, type Scope } from '../../../../core/engine/scope/scope.ts';
import type { HostOptions } from '../options.ts';

interface Exemption {
  readonly vm_id: string;
  readonly hostname: string | null;
}

const SUBJECT = 'exemptions from the port filter';

/** The IDs under which a VM is exempt. A linked VM has two IDs. */
export function exemptIdsOf(hosts: HostTable, vmId: string, allocations: readonly LocatedAllocation[]): string[] {
  const ids = [vmId, ...allocations.flatMap(({ allocation }) => [allocation.vm_id, guestIdOf(allocation)])];
  return [...new Set(ids.map(foldVm))].filter((id) => hosts.exemptions.has(id));
}

/** The use cases of exemptions from the port filter. An exemption outlives the addresses of its VM. */
export class FilterExemptions {
  readonly #options: HostOptions;

  constructor(options: HostOptions) {
    this.#options = options;
  }

  list(scope: Scope): Exemption[] {
    requireWholeSite(scope, SUBJECT);
    return [...this.#options.hosts.exemptions.keys()].sort().map((id) => this.#describe(scope, id));
  }

  /** Any UUID is accepted, so that a router can be exempt from its first start. @throws PoolError `allocation_not_found` */
  async add(scope: Scope, vmId: string): Promise<Exemption> {
    const { hosts, changes, finder } = this.#options;
    const name = foldVm(vmId);
    requireWholeSite(scope, SUBJECT);
    await changes.run(scope, (origin): ExemptionEvent[] => {
      if (hosts.exemptions.has(name)) return [];
      if (isUuid(name) || finder.onAnyHost(scope, { vmId }).length > 0) {
        return [{ type: 'filter_exemption_added', name, ...origin }];
      }
      const text = `VM ${vmId} not found. Use an ID from ippool vm list, or the UUID of its guest`;
      throw new PoolError('allocation_not_found', text, { vm_id: vmId });
    });
    return this.#describe(scope, name);
  }

  /** @throws PoolError `allocation_not_found` */
  async remove(scope: Scope, vmId: string): Promise<void> {
    const { hosts, changes, finder } = this.#options;
    requireWholeSite(scope, SUBJECT);
    await changes.run(scope, (origin): ExemptionEvent[] => {
      const ids = exemptIdsOf(hosts, vmId, finder.onAnyHost(scope, { vmId }));
      if (ids.length > 0) return ids.map((name) => ({ type: 'filter_exemption_removed', name, ...origin }));
      throw new PoolError('allocation_not_found', `VM ${vmId} is not exempt. See ippool exemption list`);
    });
  }

  #describe(scope: Scope, vmId: string): Exemption {
    const { finder } = this.#options;
    return { vm_id: vmId, hostname: finder.assemble(vmId, finder.onAnyHost(scope, { vmId })).hostname ?? null };
  }
}
