import type { Container } from '../../../core/pool/tree/container.ts';
import type { Deletion } from '../../../core/pool/network/deleted.ts';
import type { Containers } from './containers.ts';
import type { DeletedNetworks } from './deleted-networks.ts';
import type { Network, Networks } from './networks.ts';
import type { Precondition } from '../../../core/engine/commit/precondition.ts';
import { deletionOf, type Approvals, type Permit, purgeOf } from '../../../core/engine/ports/approvals.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';

export interface DeletionsOptions {
  readonly networks: Networks;
  readonly containers: Containers;
  readonly deleted: DeletedNetworks;
  readonly destructions: Approvals;
}

export interface DeletionRequest {
  /** An id, a name, or a CIDR. */
  readonly network: string;
  readonly vrf?: string | undefined;
  /** Releases the allocations of a drained network. */
  readonly force?: boolean | undefined;
  /** Deletes the network permanently, so that it cannot be restored. This also works on a network that is already deleted. */
  readonly purge?: boolean | undefined;
  readonly precondition?: Precondition<Network | Container> | undefined;
}

/** The use case of deleting a network or a container, with approval where a policy asks for it. */
export class NetworkDeletions {
  readonly #options: DeletionsOptions;

  constructor(options: DeletionsOptions) {
    this.#options = options;
  }

  /** @throws PoolError as {@link Networks.remove}, {@link Containers.remove}, and {@link Approvals.run} */
  delete(scope: Scope, request: DeletionRequest): Promise<void> {
    const { networks, containers, deleted, destructions } = this.#options;
    const { network: text, vrf, force = false, purge = false, precondition } = request;
    return destructions.run(scope, async (permit) => {
      const permitPurge = (deletion: Deletion) =>
        permit(
          purgeOf(deletion),
          `Purge the deleted network ${deletion.network} (${deletion.cidr}), so that nothing can restore it`,
        );
      // A precondition can only apply to a network that still exists.
      if (purge && !precondition && (await deleted.purge(scope, text, vrf, permitPurge))) return;
      // The approval is checked inside the decision, so that it applies to exactly the state that is deleted.
      const check: Precondition<Network | Container> = (block) => {
        const failure = precondition?.(block);
        if (!failure) permitDeletion(permit, block, request);
        return failure;
      };
      const keepMs = purge ? 0 : undefined;
      const { kind } = await containers.resolve(scope, text, vrf);
      if (kind === 'container') await containers.remove(scope, text, vrf, check, keepMs);
      else await networks.remove(scope, text, force, vrf, check, keepMs);
    });
  }
}

function permitDeletion(permit: Permit, block: Network | Container, { force, purge }: DeletionRequest): void {
  const { id, cidrText: cidr, settings } = block;
  const size = block.kind === 'network' ? block.count : 0;
  if (size > 0 && !(force && settings.drain)) return; // the deletion fails anyway, so ask for no approval
  const action = deletionOf(purge ? 'purge_network' : 'delete_network', block);
  const contents = size === 0 ? '' : ` and release its ${size === 1 ? 'allocation' : `${size} allocations`}`;
  const what = `the ${block.kind} ${settings.name ?? id} (${cidr}, VRF ${block.vrf})`;
  permit(action, `Delete ${what}${contents}${purge ? ', so that nothing can restore it' : ''}`);
}
