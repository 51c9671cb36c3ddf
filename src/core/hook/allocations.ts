/*
 * A hook may name other networks for when the first is full. Only its requests say so, but `ippool status` and the alerts must know it too,
 * on every node and after a restart. So each of those networks gets a mark that names the others (../engine/limits/rooms.ts).
 */
import { PoolError } from '../../base/errors.ts';
import type { Allocations } from '../allocations/allocations.ts';
import type { AllocationResult, RequestedAllocation } from '../allocations/request-types.ts';
import { evenIfFull } from '../allocations/starts.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import { markOf } from '../own-labels.ts';
import { decideUpdateNetwork } from '../pool/decide/network.ts';
import type { Network } from '../pool/network/network.ts';
import { cannotWakeError, withFormerAddresses } from './saved-guests.ts';
import { returnStoppedVm, takeStoppedVm } from './stopped-vms.ts';

/** The maximum length of a label's value. */
const MAX_MARK_LENGTH = 255;

/** Allocates for a hook's start. */
export class HookAllocations {
  readonly #core: Core;
  readonly #allocations: Allocations;

  constructor(core: Core, allocations: Allocations) {
    this.#core = core;
    this.#allocations = allocations;
  }

  /**
   * Allocates for all requests, or for none.
   *
   * @throws PoolError as {@link Allocations.allocateAll}, and names the networks that are full
   */
  async allocate(scope: Scope, requests: readonly RequestedAllocation[]): Promise<AllocationResult[]> {
    try {
      return await this.#allocate(scope, requests);
    } catch (error) {
      const [{ owner, report, isOfHook } = {}] = requests;
      const isOwnStart = isOfHook && owner && report && report.host === scope.host;
      if (!isOwnStart || !(error instanceof PoolError) || error.code !== 'host_mismatch') throw error;

      const networks = requests.flatMap((request) => this.#allocations.destinationsOf(scope, request));
      const taken = await takeStoppedVm(this.#core, scope, owner.vm_id, report, networks);
      if (taken.length === 0) throw error;

      return this.#allocate(scope, requests).catch(async (failure: unknown) => {
        await returnStoppedVm(this.#core, scope, taken);
        throw failure;
      });
    }
  }

  /** As {@link allocate}, for a guest that wakes from a saved state. */
  async wake(scope: Scope, requests: readonly RequestedAllocation[]): Promise<AllocationResult[]> {
    const networksOf = (request: RequestedAllocation) => this.#allocations.destinationsOf(scope, request);
    try {
      return await this.allocate(scope, await withFormerAddresses(this.#core, scope, requests, networksOf));
    } catch (error) {
      throw error instanceof PoolError && error.code.startsWith('address_') ? cannotWakeError(error) : error;
    }
  }

  async #allocate(scope: Scope, requests: readonly RequestedAllocation[]): Promise<AllocationResult[]> {
    let results: AllocationResult[];
    try {
      results = await evenIfFull(requests, (each) => this.#allocations.allocateAll(scope, each, 'IPPOOL_VM_NETWORK'));
    } catch (error) {
      if (!(error instanceof PoolError) || error.code !== 'pool_exhausted') throw error;
      const request = requests[Number(error.details.index ?? 0)];
      if (!request) throw error;

      // A network that this hook does not name is of no use to it, so the alarm must sound.
      const full = this.#allocations.destinationsOf(scope, request);
      for (const network of full) await this.#mark(scope, network, (ids) => ids.filter((id) => hasId(full, id)));
      throw new PoolError(error.code, `${error.message}. ${fullText(request)}`, error.details);
    }

    for (const request of requests.filter(({ otherNetworks }) => otherNetworks?.length)) {
      await this.#link(scope, this.#allocations.destinationsOf(scope, request));
    }
    return results;
  }

  /** Only adds to the marks, because hosts that name different networks would otherwise change them with every start. */
  async #link(scope: Scope, networks: readonly Network[]): Promise<void> {
    const { tenants } = this.#core;
    for (const network of networks) {
      // A tenant must not learn of another's network.
      const others = networks.filter((each) => each !== network && tenants.nameOf(each) === tenants.nameOf(network));
      await this.#mark(scope, network, (ids) => [...new Set([...ids, ...others.map(({ id }) => id)])]);
    }
  }

  /** A VM must start even if this fails, so the next start tries again. */
  async #mark(scope: Scope, network: Network, change: (ids: readonly string[]) => string[]): Promise<void> {
    const { pool, transactions } = this.#core;
    const decideIds = (): string[] | undefined => {
      const before = markOf(network.settings.meta, 'alternatives') ?? [];
      const after = change(before.filter((id) => pool.find(id)));
      while (after.join(' ').length > MAX_MARK_LENGTH) after.pop();
      return after.join() === before.join() ? undefined : after;
    };
    if (!decideIds()) return;

    try {
      // The mark is ippool's own record, so the limits of the hook's token do not apply.
      const { actor, requestId } = scope;
      await transactions.commitExclusive(
        { actor, requestId },
        () => network.id,
        (origin) => {
          const ids = pool.find(network.id) === network ? decideIds() : undefined;
          const spec = ids && { meta: { marks: { alternatives: ids.length > 0 ? ids : null } } };
          return { events: spec ? decideUpdateNetwork(pool, network, spec, origin) : [], result: undefined };
        },
      );
    } catch (error) {
      if (!(error instanceof PoolError)) throw error;
    }
  }
}

function hasId(networks: readonly Network[], id: string): boolean {
  return networks.some((network) => network.id === id);
}

function fullText({ network, otherNetworks = [] }: RequestedAllocation): string {
  const names = [network, ...otherNetworks];
  const subject = names.length > 1 ? `The networks ${names.join(', ')} are` : `The network ${network} is`;
  return `${subject} full: see ippool status, or name one more, as in IPPOOL_VM_NETWORK=${[...names, 'OTHER'].join('+')}`;
}
