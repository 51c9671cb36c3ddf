import { decideMirror } from '../../../core/renumbering/addresses.ts';
import type { RenumberingTable } from '../../../core/renumbering/table.ts';
import { attributesOf, ownerOf } from '../../../core/pool/allocation/allocation.ts';
import { merge, updateOf } from '../../../core/pool/decide/update.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { storedOwner } from '../../../core/pool/owner/normalize.ts';
import type { Affected } from '../../../core/engine/commit/decision.ts';
import { handOverError } from '../../../core/engine/scope/host-token.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';

/** Keeps the two addresses of a VM in step during a renumbering, whichever use case renews or migrates one of them. */
export class RenumberingMirror {
  readonly #pool: AddressSpace;
  readonly #visibility: Visibility;
  readonly #partners: RenumberingTable['partners'];

  constructor(pool: AddressSpace, visibility: Visibility, { partners }: RenumberingTable) {
    this.#pool = pool;
    this.#visibility = visibility;
    this.#partners = partners;
  }

  /**
   * Returns the events of a decision, followed by events that make the same updates to the VM's address in the other network.
   *
   * @throws PoolError `host_mismatch`
   */
  withMirroredEvents(scope: Scope, events: readonly PoolEvent[], origin: Origin): readonly PoolEvent[] {
    if (this.#partners.size === 0) return events;
    for (const event of events) this.#refuseOtherHost(scope, event);
    return this.#mirrored(scope, events, origin);
  }

  /** Adds locks for the same owners in the other network of a renumbering, so that changes of a VM's two addresses wait for each other. */
  withPartners(affected: Affected): Affected {
    if (this.#partners.size === 0) return affected;
    const networks = new Set(affected.networks);
    const owners = new Set(affected.owners);
    for (const { id } of new Set(affected.networks)) {
      const partner = this.#partnerOf(id);
      if (!partner) continue;
      networks.add(partner);
      for (const owner of affected.owners) {
        if (owner.startsWith(`${id}\0`)) owners.add(partner.id + owner.slice(id.length));
      }
    }
    return { networks: [...networks], owners: [...owners] };
  }

  /**
   * Refuses to give a host an address for a VM whose address in the other network is on another host. Changes are mirrored, so the host
   * would gain control of that address too.
   */
  #refuseOtherHost(scope: Scope, event: PoolEvent): void {
    if (event.type !== 'ip_allocated' && event.type !== 'ip_adopted') return;
    const partner = this.#partnerOf(event.network);
    const other = partner?.byOwner(storedOwner(partner, ownerOf(event)));
    if (!partner || !other || scope.host === undefined || this.#visibility.visible(scope, other)) return;
    const refused = { network: partner, allocation: other };
    throw handOverError(scope.host, refused, [refused]);
  }

  #mirrored(scope: Scope, events: readonly PoolEvent[], origin: Origin): readonly PoolEvent[] {
    const mirrors = events.flatMap((event) => {
      if (event.type !== 'ip_updated') return [];
      const partner = this.#partnerOf(event.network);
      if (!partner) return [];
      const updates = decideMirror(this.#pool.network(event.network), event, partner, origin);
      return this.#visibility.canSee(scope, partner) ? updates : updates.map((each) => unshortened(partner, each));
    });
    if (mirrors.length === 0) return events;
    const changed = new Set(events.map(addressOf)); // a request may name both networks itself
    return [...events, ...mirrors.filter((event) => !changed.has(addressOf(event)))];
  }

  #partnerOf(network: string): Network | undefined {
    const id = this.#partners.get(network);
    return id === undefined ? undefined : this.#pool.find(id);
  }
}

/** Keeps an update from shortening the lease, because that would free an address that the caller may not release. */
function unshortened(network: Network, event: PoolEvent): PoolEvent {
  if (event.type !== 'ip_updated') return event;
  const allocation = network.byOwner(event);
  if (!allocation) return event;
  const { expires_at = Infinity, ttl } = allocation.attributes;
  if ((event.expires_at ?? Infinity) >= expires_at) return event;
  const lease = { expires_at: allocation.attributes.expires_at ?? null, ttl: ttl ?? null };
  const { at, actor, request_id } = event;
  return updateOf(network, allocation, merge(attributesOf(event), lease), { at, actor, request_id });
}

function addressOf(event: PoolEvent): string {
  return 'ip' in event ? `${event.network} ${event.ip}` : '';
}
