import { isOnHost } from '../../../core/pool/decide/host.ts';
import { guestIdOf } from '../../../core/pool/owner/link.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import { foldVm } from '../../../base/uuid.ts';
import type { StartForced } from '../host-state/forced-start.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { requireRegistered } from './access.ts';
import { boundNetworksOf } from './bindings.ts';
import type { CallingAgent } from './identity.ts';
import { holdConflictAt } from './lost-holds.ts';
import type { HostOptions } from './options.ts';

/** A guest whose start was forced, as its host knows it. */
interface ForcedGuest {
  readonly vm_id: string;
  readonly hostname?: string;
  readonly macs: readonly string[];
  readonly addresses: readonly { readonly vrf: string; readonly ip: string }[];
}

type Conflicts = Pick<StartForced, 'disputed' | 'other_host'>;

/**
 * Handles reports of forced starts. A report may be days late, so it never moves an address. All methods throw the errors of {@link
 * requireRegistered}.
 */
export class ForcedStarts {
  readonly #options: HostOptions;

  constructor(options: HostOptions) {
    this.#options = options;
  }

  async check(scope: Scope, agent: CallingAgent, guest: ForcedGuest): Promise<Conflicts> {
    const { hosts, transactions, visibility } = this.#options;
    await transactions.latest();
    const networks = boundNetworksOf(visibility, scope, requireRegistered(hosts, scope, agent));
    const disputed = guest.addresses
      .filter(({ vrf, ip }) =>
        networks.some((network) => {
          const offset = network.vrf === vrf ? network.offsetOf(ip) : undefined;
          return offset !== undefined && holdConflictAt({ network, offset }, guest.vm_id) !== undefined;
        }),
      )
      .map(({ ip }) => ip);
    // As with a normal start, tell the host where a VM is only if it has sent both the VM's ID and one of its MACs.
    const other_host = networks
      .flatMap((network) => guest.macs.flatMap((mac) => network.byMac(mac)))
      .filter(
        (allocation) => isSameVm(guestIdOf(allocation), guest.vm_id) && !isOnHost(allocation.attributes, agent.host),
      )
      .flatMap(({ attributes }) => attributes.host ?? [])
      .at(0);
    return { disputed, ...(other_host !== undefined && { other_host }) };
  }

  /** Writes a forced start and its conflicts to the audit log. @param age the seconds since the start */
  async record(scope: Scope, agent: CallingAgent, guest: ForcedGuest, age: number): Promise<Conflicts> {
    const { vm_id, hostname, addresses } = guest;
    const conflicts = await this.check(scope, agent, guest);
    await this.#options.changes.runUnordered(scope, (origin): StartForced[] => [
      {
        type: 'start_forced',
        name: agent.host,
        vm_id: foldVm(vm_id),
        ...(hostname !== undefined && { hostname }),
        started_at: Math.max(0, origin.at - Math.round(age * 1000)),
        addresses: addresses.map(({ ip }) => ip),
        ...conflicts,
        ...origin,
      },
    ]);
    return conflicts;
  }
}
