import { invalid, PoolError } from '../../errors.ts';
import { decideRelease } from '../../pool/decide/release.ts';
import { decideUpdate } from '../../pool/decide/update.ts';
import { declaredPosition } from '../../pool/declaration.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import type { Listing } from '../allocations/listing.ts';
import type { Scope } from '../core/scope.ts';
import type { Transactions } from '../core/transactions.ts';
import { type Attachment, attachmentKeysOf, labelsWith, labelsWithout } from '../../pool/attachment.ts';
import { affectedOf, type VmChanges } from './changes.ts';
import type { Declaration, DeclaredNic } from './declaration.ts';
import type { Vm, VmAddress, VmFinder } from './vm.ts';

/** The networks of a configuration. */
export type AttachedNetworks = Pick<DeclaredNic, 'networks' | 'vrf'>;

interface AttachmentsOptions {
  readonly finder: VmFinder;
  readonly vmChanges: VmChanges;
  readonly listing: Listing;
  readonly transactions: Transactions;
}

/** The use cases of container runtimes, which attach a VM's NIC to a network and detach it again. */
export class Attachments {
  readonly #options: AttachmentsOptions;

  constructor(options: AttachmentsOptions) {
    this.#options = options;
  }

  /** Gives a NIC its addresses, or those that it has. @throws PoolError as {@link VmChanges.add} and {@link labelsWith} */
  async attach(scope: Scope, attachment: Attachment, nic: DeclaredNic): Promise<VmAddress[]> {
    const { vmId, key } = attachment;
    const declaration = (): Declaration => ({
      vmId,
      nics: [{ ...nic, position: this.#positionOf(scope, vmId, nic.name) }],
      labelsOf: (current) => labelsWith(attachment, current),
    });
    const { vm, declared } = await this.#options.vmChanges.add(scope, declaration, {});
    // A runtime never asks again, so it would go on using an address that has gone to another VM.
    const fleeting = declared.find(({ allocation: { attributes } }) => attributes.floating ?? attributes.expires_at);
    if (!fleeting) return addressesOf(vm, key).filter(({ replacedBy }) => replacedBy === undefined);
    await this.detach(scope, attachment);
    const ip = fleeting.network.ipAt(fleeting.allocation.offset);
    throw invalid('ipam.network', `${ip} would expire or float, which CNI cannot follow: use a pool without a TTL`);
  }

  /** Releases the addresses of an attachment, unless another one uses them. An unknown attachment is no error. */
  detach(scope: Scope, { vmId, key }: Attachment): Promise<void> {
    return this.#detach(scope, vmId, (each) => each === key);
  }

  /** Detaches every attachment in some networks whose key is stale. @throws PoolError `network_not_found` */
  async collect(scope: Scope, { networks, vrf }: AttachedNetworks, isStale: (key: string) => boolean): Promise<void> {
    const vmIds = new Set<string>();
    for (const network of networks) {
      for await (const slice of this.#options.listing.list(scope, { network, vrf })) {
        for (const { allocation } of slice)
          if (attachmentKeysOf(allocation.attributes).some(isStale)) vmIds.add(allocation.vm_id);
      }
    }
    for (const vmId of vmIds) await this.#detach(scope, vmId, isStale);
  }

  /** @throws PoolError `allocation_not_found` */
  async addresses(scope: Scope, { vmId, key, description }: Attachment): Promise<VmAddress[]> {
    const { finder, transactions } = this.#options;
    await transactions.latest();
    const addresses = addressesOf(finder.assemble(vmId, finder.visible(scope, { vmId })), key);
    if (addresses.length > 0) return addresses;
    throw new PoolError('allocation_not_found', `No address is allocated on ${description}: restart the container`);
  }

  /** @throws PoolError `network_not_found`, `network_draining`, or `pool_exhausted`, if a new NIC would get no address */
  async requireRoom(scope: Scope, { networks, vrf }: AttachedNetworks): Promise<void> {
    for (const text of networks) {
      const { available, cidrText, settings } = await this.#options.transactions.resolveNetwork(scope, text, vrf);
      if (settings.drain) throw new PoolError('network_draining', `${cidrText} is not active: see ippool network show`);
      if (available === 0n)
        throw new PoolError('pool_exhausted', `${cidrText} is full: release addresses, or resize it`);
    }
  }

  async #detach(scope: Scope, vmId: string, isGone: (key: string) => boolean): Promise<void> {
    const { finder, transactions } = this.#options;
    const goneOf = ({ allocation }: LocatedAllocation) => attachmentKeysOf(allocation.attributes).filter(isGone);
    const affected = () => {
      const all = finder.visible(scope, { vmId });
      return { ...affectedOf(vmId, all, []), attached: all.filter((located) => goneOf(located).length > 0) };
    };
    await transactions.latest();
    await transactions.commit(scope, affected, (origin, _hold, { attached }) => {
      const events = attached.flatMap((located) => {
        const { network, allocation } = located;
        const labels = labelsWithout(goneOf(located), allocation.attributes);
        return labels
          ? decideUpdate(network, allocation, { meta: { labels } }, origin)
          : decideRelease(network, allocation, 'released', origin);
      });
      return { events, result: undefined };
    });
  }

  /** A NIC keeps its place among those of its VM, and a new one comes last. */
  #positionOf(scope: Scope, vmId: string, name: string): number {
    const all = this.#options.finder.visible(scope, { vmId });
    const positions = new Map(all.map(({ allocation }) => [allocation.nic, declaredPosition(allocation.attributes)]));
    return positions.get(name) ?? Math.max(-1, ...[...positions.values()].map((position) => position ?? -1)) + 1;
  }
}

function addressesOf({ nics }: Vm, key: string): VmAddress[] {
  const all = nics.flatMap(({ addresses }) => addresses);
  return all.filter(({ allocation }) => attachmentKeysOf(allocation.attributes).includes(key));
}
