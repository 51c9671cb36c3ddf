import { VM_ID } from '../../../../api/values/vm-id.ts';
import { subtractSpans } from '../../../../base/collections/span.ts';
import type { Drift } from '../../drift/diff/drift.ts';
import { shortDigestOf } from '../../../../base/collections/short-digest.ts';
import type { Remedy } from '../../../observed/kind.ts';
import type { Observation, ObservedAddress } from '../../../observed/resource.ts';
import { type Address, parseAddress } from '../../../../base/net/address.ts';
import type { Allocation } from '../../../../core/pool/allocation/allocation.ts';
import { decideAdopt } from '../../../../core/pool/decide/adopt.ts';
import { decideAllocate } from '../../../../core/pool/decide/allocate.ts';
import { decideUpdateNetwork } from '../../../../core/pool/decide/network.ts';
import { decideRelease } from '../../../../core/pool/decide/release.ts';
import { decideUpdate } from '../../../../core/pool/decide/update.ts';
import type { Origin, Owner } from '../../../../core/pool/events/events.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import { isSameVm, storedOwner } from '../../../../core/pool/owner/normalize.ts';
import { strategyNamed } from '../../../../core/pool/space/strategy.ts';
import type { Affected } from '../../../../core/engine/commit/decision.ts';
import { ownerLockKey } from '../../../../core/engine/commit/inflight.ts';
import { exclusionsOf, type RemedyChange, toRange } from './decide-link.ts';
import type { DriftOptions } from './options.ts';

/** A host name that a provider reports may be invalid in our API, so it is stored only if it matches this pattern. */
const HOSTNAME = /^[^\p{C}\u2028\u2029\ufffd]{1,255}$/u;
const NOBODY: Owner = { vm_id: '', nic: '' };

/** Decides the remedy for the drift of one address. It uses the current state, because the drift may be a few seconds old. */
export class AddressRemedy {
  readonly #options: DriftOptions;
  readonly #drift: Drift;
  readonly #network: Network;
  readonly #address: Address;
  readonly #allocation: Allocation | undefined;
  /** The observation of the device that uses the address; undefined if the address is no longer in use. */
  readonly #use: Observation<ObservedAddress> | undefined;

  /** Returns undefined if the network no longer exists or no longer contains the address. */
  static of(options: DriftOptions, drift: Drift): AddressRemedy | undefined {
    const network = options.pool.find(drift.block?.id ?? '');
    const address = parseAddress(drift.subject);
    if (!address || network?.offsetOf(drift.subject) === undefined) return undefined;
    return new AddressRemedy(options, drift, network, address);
  }

  private constructor(options: DriftOptions, drift: Drift, network: Network, address: Address) {
    this.#options = options;
    this.#drift = drift;
    this.#network = network;
    this.#address = address;
    this.#allocation = network.byOffset(address.value - network.origin);
    const use = drift.observation && options.observed.find(drift.observation.key);
    const isInUse =
      use?.resource.kind === 'address' && use.resource.ip === drift.subject && use.stale_since === undefined;
    this.#use = isInUse ? (use as Observation<ObservedAddress>) : undefined;
  }

  /**
   * Locks the owners that may gain or lose the address. The VM's unnamed NIC is always locked, because the choice of a NIC depends on
   * whether that NIC has an address.
   */
  get affected(): Affected {
    const network = this.#network;
    const offset = this.#address.value - network.origin;
    const owners = [this.#allocation ?? NOBODY, this.#user, { ...this.#user, nic: '' }];
    const subjects = owners.flatMap((owner) => ownerLockKey(network, owner, offset) ?? []);
    return { networks: [network], owners: [...new Set(subjects)] };
  }

  /** @returns undefined if the drift is resolved or has changed @throws PoolError if the change of the allocation is refused */
  decide(remedy: Remedy, origin: Origin): RemedyChange | undefined {
    const network = this.#network;
    const allocation = this.#allocation;
    const use = this.#use;
    const { kind, subject: ip } = this.#drift;
    if (kind === 'declined') return this.#lift(origin);
    const seen = this.#drift.allocation;
    // Compare the VM too, because an adoption changes the owner but keeps the allocation time.
    if (allocation?.allocated_at !== seen?.allocated_at || allocation?.vm_id !== seen?.vm_id) return undefined;
    if (allocation && remedy === 'release') {
      const events = decideRelease(network, allocation, 'reconciled', origin);
      return { events, result: `Release ${ip}${allocation.vm_id === '' ? '' : ` of ${allocation.vm_id}`}` };
    }
    if (!use) return undefined;
    if (remedy === 'decline') return this.#decline(use, origin);
    return allocation ? this.#adopt(allocation, use, origin) : this.#allocate(use, origin);
  }

  /**
   * Returns the VM that uses the address as an owner. If its unnamed NIC already has an address in this network, the owner gets a NIC name
   * that is derived from the address.
   */
  get #user(): Owner {
    const vm_id = this.#use?.resource.vm;
    if (vm_id === undefined || !VM_ID.test(vm_id)) return NOBODY;
    const first = storedOwner(this.#network, { vm_id, nic: '' });
    return this.#network.byOwner(first)
      ? { ...first, nic: `ip-${shortDigestOf(this.#drift.subject).slice(0, 8)}` }
      : first;
  }

  #allocate({ resource }: Observation<ObservedAddress>, origin: Origin): RemedyChange {
    const { pool, random, obstacles } = this.#options;
    // A provider has seen the address in use, which may be by the very guest that a host lists.
    const spec = { owner: this.#user, ip: resource.ip, attributes: attributesOf(resource), isForced: true };
    const events = decideAllocate(pool, this.#network, spec, strategyNamed('lowest', random), origin, obstacles);
    return { events, result: `Allocate ${resource.ip}${spec.owner === NOBODY ? '' : ` to ${spec.owner.vm_id}`}` };
  }

  #adopt(allocation: Allocation, { resource }: Observation<ObservedAddress>, origin: Origin): RemedyChange {
    const { ip, mac = '', vm, hostname } = resource;
    const owner = this.#user;
    // Hooks may know a VM by its name, and its provider by its UUID.
    const isOwn = [vm, hostname].some((name) => name !== undefined && isSameVm(name, allocation.vm_id));
    if (isOwn || owner === NOBODY) {
      return {
        events: decideUpdate(this.#network, allocation, { mac: resource.mac }, origin),
        result: `Set the MAC of ${ip} to ${mac}`,
      };
    }
    const events = decideAdopt(
      this.#network,
      allocation,
      { owner, attributes: attributesOf(resource), force: true },
      origin,
    );
    return { events, result: `Reassign ${ip} to ${owner.vm_id} with ${mac}` };
  }

  /** Excludes the address. This also works for an allocated address: its owner keeps it, and it is not allocated again afterwards. */
  #decline(
    { provider, resource: { ip: address, mac } }: Observation<ObservedAddress>,
    origin: Origin,
  ): RemedyChange | undefined {
    const excluded = [...exclusionsOf(this.#network), toRange(this.#address)];
    const events = decideUpdateNetwork(this.#options.pool, this.#network, { excluded }, origin);
    if (events.length === 0) return undefined;
    const facts = { block: this.#network.id, address, provider, ...(mac !== undefined && { mac }) };
    const result = `Hold ${address} back${this.#allocation ? ' from later owners. This does not end the conflict' : ''}`;
    return { events, also: [{ type: 'address_declined', ...facts, ...origin }], result };
  }

  #lift(origin: Origin): RemedyChange | undefined {
    const { pool, records } = this.#options;
    const block = this.#network.id;
    const address = this.#drift.subject;
    if (!records.findDeclined(block, address)) return undefined;
    const { family } = this.#address;
    const spans = subtractSpans(exclusionsOf(this.#network), [toRange(this.#address)]);
    const events = decideUpdateNetwork(
      pool,
      this.#network,
      { excluded: spans.map((span) => ({ ...span, family })) },
      origin,
    );
    const result = `Stop holding ${address} back`;
    return { events, also: [{ type: 'decline_lifted', block, address, ...origin }], result };
  }
}

function attributesOf({ mac, hostname }: ObservedAddress) {
  return { mac, hostname: hostname !== undefined && HOSTNAME.test(hostname) ? hostname : null };
}
