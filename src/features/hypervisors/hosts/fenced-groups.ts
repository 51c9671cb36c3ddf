import { invalid, PoolError } from '../../../base/errors.ts';
import { guestIdOf } from '../../../core/pool/owner/link.ts';
import { foldVm, isUuid } from '../../../base/uuid.ts';
import type { FencedGroupEvent, FencedGroupSet } from '../host-state/fenced-groups.ts';
import { requireWholeSite, type Scope } from '../../../core/engine/scope/scope.ts';
import { requireHost } from './access.ts';
import type { HostOptions } from './options.ts';

interface FencedGroup {
  readonly name: string;
  readonly hosts: string[];
  readonly vms: string[];
}

interface GroupChange {
  readonly name: string;
  readonly hosts?: readonly string[] | undefined;
  readonly vms?: readonly string[] | undefined;
}

/**
 * Manages fenced groups: sets of hosts that may take certain VMs over from each other after a failure. takeovers.ts applies the groups when
 * a VM starts.
 */
export class FencedGroups {
  readonly #options: HostOptions;

  constructor(options: HostOptions) {
    this.#options = options;
  }

  /** Returns the groups, sorted by name. */
  list(scope: Scope): FencedGroup[] {
    requireWholeSite(scope, 'fenced groups');
    return [...this.#options.hosts.groups.all.values()].map(groupOf).sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** @throws PoolError `fenced_group_not_found` */
  async get(scope: Scope, name: string): Promise<FencedGroup> {
    requireWholeSite(scope, 'fenced groups');
    await this.#options.transactions.latest(scope);
    return groupOf(this.#require(name));
  }

  /**
   * Creates a group, or replaces the lists that are given. Only new members are checked.
   *
   * @throws PoolError `invalid_request`, `host_not_found`
   */
  async set(scope: Scope, change: GroupChange): Promise<FencedGroup> {
    const { hosts, changes } = this.#options;
    requireWholeSite(scope, 'fenced groups');

    let group: FencedGroup = { name: change.name, hosts: [], vms: [] };
    await changes.run(scope, (origin): FencedGroupEvent[] => {
      const before = hosts.groups.all.get(change.name);
      group = changedGroup(change, before);
      if (before && JSON.stringify(groupOf(before)) === JSON.stringify(group)) return [];
      for (const host of group.hosts) if (!before?.hosts.includes(host)) requireHost(hosts, scope, host);
      for (const vmId of group.vms) if (!before?.vms.includes(vmId)) this.#requireVm(scope, vmId);
      return [{ type: 'fenced_group_set', ...group, ...origin }];
    });
    return group;
  }

  /** @throws PoolError `fenced_group_not_found` */
  async remove(scope: Scope, name: string): Promise<void> {
    requireWholeSite(scope, 'fenced groups');
    await this.#options.changes.run(scope, (origin): FencedGroupEvent[] => {
      this.#require(name);
      return [{ type: 'fenced_group_removed', name, ...origin }];
    });
  }

  /** Returns the VMs of a host's groups, under the IDs by which hosts know them. @throws the errors of {@link requireHost} */
  vmsOf(scope: Scope, host: string): string[] {
    const { hosts, finder } = this.#options;
    requireHost(hosts, scope, host);
    const guestIdsOf = (vmId: string) =>
      isUuid(vmId) ? vmId : finder.onAnyHost(scope, { vmId }).map(({ allocation }) => guestIdOf(allocation));
    return [...new Set(hosts.groups.including(host).flatMap(({ vms }) => vms.flatMap(guestIdsOf)))];
  }

  #require(name: string): FencedGroupSet {
    const group = this.#options.hosts.groups.all.get(name);
    if (group) return group;
    throw new PoolError('fenced_group_not_found', `Fenced group ${name} not found. See ippool fenced-group list`);
  }

  /** A UUID always counts, because its domain has no address until its first start. */
  #mayBeVm(scope: Scope, vmId: string): boolean {
    return isUuid(vmId) || this.#options.finder.onAnyHost(scope, { vmId }).length > 0;
  }

  /** Refuses an unknown VM ID, because a misspelled ID would otherwise go unnoticed until a host fails. */
  #requireVm(scope: Scope, vmId: string): void {
    if (this.#mayBeVm(scope, vmId)) return;
    throw invalid(
      'vms',
      `no VM has the ID ${JSON.stringify(vmId)}. Use the UUID of its libvirt domain, from virsh domuuid`,
    );
  }
}

/** @throws PoolError `invalid_request` */
function changedGroup(change: GroupChange, before: FencedGroupSet | undefined): FencedGroup {
  const { name, hosts = before?.hosts, vms = before?.vms } = change;
  if (!hosts || !vms) {
    const [field, what] = hosts ? ['vms', 'all VMs that the cluster manager runs'] : ['hosts', 'all of its hosts'];
    throw new PoolError('invalid_request', `${field} is missing: a new group needs ${what}`, { field });
  }

  const group = { name, hosts: [...new Set(hosts)].sort(), vms: [...new Set(vms.map(foldVm))].sort() };
  if (group.hosts.length < 2) throw invalid('hosts', 'a group needs at least two different hosts');
  return group;
}

function groupOf({ name, hosts, vms }: FencedGroupSet): FencedGroup {
  return { name, hosts: [...hosts], vms: [...vms] };
}
