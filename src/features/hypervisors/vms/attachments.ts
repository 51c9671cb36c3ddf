import { invalid, PoolError } from '../../../base/errors.ts';
import { attachmentFilter, markOf } from '../../../core/own-labels.ts';
import {
  type Attachment,
  attachmentKeysOf,
  type AttachmentReference,
  markAttached,
  markDetached,
} from '../../../core/pool/allocation/attachment.ts';
import type { Decide } from '../../../core/engine/commit/decision.ts';
import type { Turn } from '../../../core/engine/commit/request-order.ts';
import { decideRelease } from '../../../core/pool/decide/release.ts';
import { decideUpdate } from '../../../core/pool/decide/update.ts';
import { declaredPosition } from '../../../core/pool/allocation/declaration.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { refuseRecord } from '../../../core/engine/wording/obstacles.ts';
import { affectedOf, type VmChanges } from './changes.ts';
import type { Declaration, DeclaredNic } from './declaration.ts';
import { addressesOfVm, type Vm, type VmAddress } from './vm.ts';
import type { VmOptions } from './options.ts';

/** The networks that a CNI configuration names. */
export type AttachedNetworks = Pick<DeclaredNic, 'networks' | 'vrf' | 'pool'>;

/** The use cases of container runtimes, which attach a VM's NIC to a network and detach it again. */
export class Attachments {
  readonly #options: VmOptions;
  readonly #vmChanges: VmChanges;
  /** The calls of {@link attach} that have not ended. No read shows their allocations yet. */
  readonly #attaching = new Set<Attachment>();

  constructor(options: VmOptions, vmChanges: VmChanges) {
    this.#options = options;
    this.#vmChanges = vmChanges;
  }

  /** Allocates the addresses of a NIC, or returns its existing ones. @throws PoolError as {@link VmChanges.add} and {@link markAttached} */
  async attach(scope: Scope, attachment: Attachment, nic: DeclaredNic): Promise<{ vm: Vm; addresses: VmAddress[] }> {
    const { vmId, key } = attachment;
    const declaration = (): Declaration => ({
      vmId,
      nics: [{ ...nic, position: this.#positionOf(scope, vmId, nic.name) }],
      workload: key,
      marksOf: (current) => markAttached(attachment, current),
      check: (address) => {
        refuseFleeting(address);
        if (!address.created) refuseRecord(this.#options.obstacles, scope, address);
      },
    });
    this.#attaching.add(attachment);
    const { vm } = await this.#vmChanges
      .add(scope, () => Promise.resolve(declaration), {})
      .finally(() => this.#attaching.delete(attachment));
    return { vm, addresses: addressesOf(vm, key).filter(({ replacedBy }) => replacedBy === undefined) };
  }

  /** Releases the addresses of an attachment, unless another one uses them. An unknown attachment is no error. */
  async detach(scope: Scope, reference: AttachmentReference): Promise<void> {
    const { key } = reference;
    // A runtime that gives up on a slow attachment detaches it at once, so attachments that are still in progress count too.
    const pending = [...this.#attaching].filter((each) => each.key === key).map(({ vmId }) => vmId);

    await this.#options.transactions.order.runRelease(async (turn) => {
      for (const vmId of new Set([...pending, ...(await this.#vmIdsOf(scope, reference))])) {
        await this.#detach(scope, turn, vmId, (each) => each === key);
      }
    });
  }

  /**
   * Detaches every stale attachment in the given networks, and in the networks into which they are renumbered.
   *
   * @param machine if set, the attachments of other machines stay, even if their host has the same name
   * @throws PoolError `network_not_found`
   */
  async collect(
    scope: Scope,
    attached: AttachedNetworks,
    isStale: (key: string) => boolean,
    machine?: string,
  ): Promise<void> {
    await this.#options.transactions.order.runRelease(async (turn) => {
      const vmIds = new Set<string>();
      const named = await this.#resolve(scope, attached);
      for (const { id } of new Set([...named, ...named.map((network) => this.#successorOf(scope, network))])) {
        for await (const slice of this.#options.listing.list(scope, { network: id })) {
          for (const { allocation } of slice) {
            const isOwn =
              machine === undefined || machine === (markOf(allocation.attributes.meta, 'machine') ?? machine);
            if (isOwn && attachmentKeysOf(allocation.attributes).some(isStale)) vmIds.add(allocation.vm_id);
          }
        }
      }

      for (const vmId of vmIds) await this.#detach(scope, turn, vmId, isStale);
    });
  }

  /** Detaches the stale attachments of one VM. */
  collectOf(scope: Scope, vmId: string, isStale: (key: string) => boolean): Promise<void> {
    return this.#options.transactions.order.runRelease((turn) => this.#detach(scope, turn, vmId, isStale));
  }

  /** @throws PoolError `allocation_not_found` */
  async addresses(scope: Scope, reference: AttachmentReference): Promise<VmAddress[]> {
    const { key, description } = reference;
    const addresses = (await this.#vmIdsOf(scope, reference)).flatMap((vmId) => this.#addressesOf(scope, vmId, key));
    if (addresses.length > 0) return addresses;
    throw new PoolError('allocation_not_found', `No address is allocated on ${description}: restart the container`);
  }

  /**
   * Checks that a new NIC would get an address in each network.
   *
   * @throws PoolError `network_not_found`, `ambiguous_vrf`, `network_draining`, `pool_exhausted`; `invalid_request` for an unknown pool
   */
  async requireRoom(scope: Scope, attached: AttachedNetworks): Promise<void> {
    const { pool } = attached;
    const networks = (await this.#resolve(scope, attached)).map((network) => this.#successorOf(scope, network));
    if (pool !== undefined && !networks.some(({ pools }) => pools?.named(pool))) {
      throw invalid('ipam.pool', `none of the networks has a pool named ${pool}`);
    }

    for (const room of await this.#options.rooms.ofAll(scope, networks)) {
      const { id, vrf, cidrText, settings } = room.network;
      if (settings.drain) throw new PoolError('network_draining', `${cidrText} is not active: see ippool network show`);
      const { fits } = room.pools.find((each) => each.pool?.settings.name === pool) ?? room;
      if (fits === 0n) {
        const text = `${cidrText} or its pool is full: release addresses, or resize it`;
        throw new PoolError('pool_exhausted', text, { network: id, vrf, cidr: cidrText });
      }
    }
  }

  /**
   * Finds the VMs that have an attachment. If the expected VM does not, it searches all networks, as the configuration may have changed.
   */
  async #vmIdsOf(scope: Scope, { vmId, key }: AttachmentReference): Promise<string[]> {
    const { listing, transactions } = this.#options;
    await transactions.latest(scope);
    if (this.#addressesOf(scope, vmId, key).length > 0) return [vmId];
    const vmIds = new Set<string>();
    for await (const slice of listing.list(scope, attachmentFilter(key))) {
      for (const { allocation } of slice) vmIds.add(allocation.vm_id);
    }
    return [...vmIds];
  }

  #addressesOf(scope: Scope, vmId: string, key: string): VmAddress[] {
    const { finder } = this.#options;
    return addressesOf(finder.assemble(vmId, finder.visible(scope, { vmId })), key);
  }

  #resolve(scope: Scope, { networks, vrf }: AttachedNetworks): Promise<Network[]> {
    return Promise.all(networks.map((text) => this.#options.transactions.resolveNetwork(scope, text, vrf)));
  }

  /** Returns the network in which a new VM gets its address: this network, or its target if it is being renumbered. */
  #successorOf(scope: Scope, { id }: Network): Network {
    return this.#options.forwarding.resolve(scope, { network: id, owner: { vm_id: '', nic: '' } }).network;
  }

  async #detach(scope: Scope, turn: Turn, vmId: string, isGone: (key: string) => boolean): Promise<void> {
    const { finder, transactions } = this.#options;
    const goneOf = (located: LocatedAllocation) =>
      attachmentKeysOf(located.allocation.attributes).filter(
        (key) => isGone(key) && !transactions.order.isGrantedAfter(turn, located, key),
      );
    const affected = () => {
      const all = finder.visible(scope, { vmId });
      return { ...affectedOf(vmId, all, []), attached: all.filter((located) => goneOf(located).length > 0) };
    };

    const decide: Decide<undefined, ReturnType<typeof affected>> = (origin, _earmark, { attached }) => {
      const events = attached.flatMap((located) => {
        const { network, allocation } = located;
        const marks = markDetached(goneOf(located), allocation.attributes);
        if (marks) return decideUpdate(network, allocation, { meta: { marks } }, origin);
        // This is no error, because the runtime would then repeat the call, and so free the address.
        if (transactions.order.isGrantedAfter(turn, located)) return [];
        return decideRelease(network, allocation, 'released', origin);
      });
      return { events, result: undefined };
    };

    await transactions.latest();
    await transactions.commit(scope, affected, decide, turn);
  }

  /** Returns a NIC's position among the NICs of its VM. An existing NIC keeps its position, and a new NIC comes last. */
  #positionOf(scope: Scope, vmId: string, name: string): number {
    const all = this.#options.finder.visible(scope, { vmId });
    const positions = new Map(all.map(({ allocation }) => [allocation.nic, declaredPosition(allocation.attributes)]));
    return positions.get(name) ?? Math.max(-1, ...[...positions.values()].map((position) => position ?? -1)) + 1;
  }
}

/**
 * Refuses a floating or expiring address. A container runtime asks for its address only once, so it would keep using the address after
 * another VM has got it.
 */
function refuseFleeting({ network, allocation: { offset, attributes } }: LocatedAllocation): void {
  if (!attributes.floating && attributes.expires_at === undefined) return;
  const ip = network.ipAt(offset);
  throw invalid('ipam.network', `${ip} would expire or float, which CNI cannot follow: use a pool without a TTL`);
}

function addressesOf(vm: Vm, key: string): VmAddress[] {
  const all = addressesOfVm(vm);
  return all.filter(({ allocation }) => attachmentKeysOf(allocation.attributes).includes(key));
}
