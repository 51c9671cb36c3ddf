import type { InstallationOrigin } from '../../../core/installation/events.ts';

/** An operator vouches that a cluster manager starts these VMs on one of these hosts only after it has stopped or fenced the others. */
export interface FencedGroupSet extends InstallationOrigin {
  readonly type: 'fenced_group_set';
  readonly name: string;
  readonly hosts: readonly string[];
  /** The UUID of each domain, or the ID under which a user has entered its VM. */
  readonly vms: readonly string[];
}

interface FencedGroupRemoved extends InstallationOrigin {
  readonly type: 'fenced_group_removed';
  readonly name: string;
}

export type FencedGroupEvent = FencedGroupSet | FencedGroupRemoved;

export const FENCED_GROUP_TYPES: readonly FencedGroupEvent['type'][] = ['fenced_group_set', 'fenced_group_removed'];

export function isFencedGroupEvent(event: { readonly type: string }): event is FencedGroupEvent {
  return (FENCED_GROUP_TYPES as readonly string[]).includes(event.type);
}

export class FencedGroupTable {
  readonly #groups = new Map<string, FencedGroupSet>();

  /** The fenced groups, by name. */
  get all(): ReadonlyMap<string, FencedGroupSet> {
    return this.#groups;
  }

  /** The groups of a host. */
  including(host: string): FencedGroupSet[] {
    return [...this.#groups.values()].filter(({ hosts }) => hosts.includes(host));
  }

  /** Returns the members of all groups that contain both this host and the VM. @param ids the VM's IDs, with UUIDs in lower case */
  hostsFor(host: string, ids: readonly string[]): string[] {
    return this.including(host).flatMap(({ hosts, vms }) => (ids.some((id) => vms.includes(id)) ? hosts : []));
  }

  apply(event: FencedGroupEvent): void {
    if (event.type === 'fenced_group_set') this.#groups.set(event.name, event);
    else this.#groups.delete(event.name);
  }
}
