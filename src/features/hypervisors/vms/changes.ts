import { invalid, PoolError } from '../../../base/errors.ts';
import { decideHostRelease } from '../../../core/pool/decide/host.ts';
import { fixedMacAt } from '../../../core/pool/decide/fixed-macs.ts';
import { declaredPosition, instanceOf } from '../../../core/pool/allocation/declaration.ts';
import type { Origin } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { storedOwner } from '../../../core/pool/owner/normalize.ts';
import { foldVm } from '../../../base/uuid.ts';
import type { AllocationResult } from '../../../core/allocations/request-types.ts';
import type { Affected, Assurances, Decision, Earmark } from '../../../core/engine/commit/decision.ts';
import { ownerLockKey } from '../../../core/engine/commit/inflight.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { amend, type Amendment } from './amendment.ts';
import { hostsOfVm, isVmOnHost, type OneVm, placeOfVm, vmsAmong } from '../../../core/engine/scope/vm-identity.ts';
import { type ChangeOptions, commitOnLatest, decideIfExpected, type VmChangeOptions } from './commit.ts';
import type { Declaration, DeclaredNic } from './declaration.ts';
import { DeclarationDraft } from './draft.ts';
import { isStranded, placementOf, refuseReleaseInMigration, refuseReplacementInMigration } from './placement.ts';
import { severalRealmsError } from '../../../core/engine/scope/realms.ts';
import { refuseRecord } from '../../../core/engine/wording/obstacles.ts';
import type { GivenUpAddress, ReplacementAddress, Replacer } from './replacer.ts';
import { type Slot, SlotMatcher, withPredecessors, withRenamedNics } from './slots.ts';
import { isSameAllocation, macsOf, type Vm, vmNotFoundError, type VmReference } from './vm.ts';
import type { VmOptions } from './options.ts';

/** The outcome of a declaration. */
export interface DeclarationResult {
  readonly before: Vm;
  readonly vm: Vm;
  /** Whether the VM had no address before, and has one now. */
  readonly created: boolean;
  readonly declared: readonly AllocationResult[];
  readonly released: readonly GivenUpAddress[];
}

interface DeclarationChange extends DeclarationResult {
  /** After an amendment: the fixed addresses that it did not name. */
  readonly kept?: readonly LocatedAllocation[] | undefined;
}

interface Removal extends VmReference {
  /** Release nothing if the VM runs on another host. */
  readonly host?: string | undefined;
  /**
   * The caller's instance, such as a Terraform resource. If set, the VM is kept in every realm where it is not that instance's.
   */
  readonly instance?: string | undefined;
  /** Confirms that the allocations in several realms, or on several hosts, belong to one VM. */
  readonly allVrfs?: boolean | undefined;
}

/** The slots and allocations that a declaration works on, together with its locks. */
interface Subject extends Affected {
  readonly slots: readonly Slot[];
  /** The VM's allocations in the realms of the declaration, on any host. */
  readonly existing: readonly LocatedAllocation[];
  /** The existing allocations that are released unless a slot keeps them. */
  readonly releasable: readonly LocatedAllocation[];
}

/**
 * The use cases that change a VM as a whole, each in one commit. Changes of one VM wait for each other: on one node through a lock
 * key, and in a cluster through a claim that the events of declared addresses have (see core/pool/rules/claims.ts).
 */
export class VmChanges {
  readonly #options: VmOptions;
  readonly #replacer: Replacer;
  readonly #matcher: SlotMatcher;

  constructor(options: VmOptions, replacer: Replacer) {
    this.#options = options;
    this.#replacer = replacer;
    this.#matcher = new SlotMatcher(options);
  }

  /**
   * Allocates the declared addresses that the VM lacks, and releases the addresses that only an earlier declaration listed. It never
   * releases a floating or attached address, or an address that is being renumbered. During a migration, a declaration that would release
   * an address is refused. So is one that would release what a later request has been given. An amendment releases only
   * what it names.
   *
   * @throws PoolError as {@link SlotMatcher.match}, {@link placementOf}, and an allocation; `ambiguous_vrf`, `agents_pending`
   */
  declare(scope: Scope, request: Declaration | Amendment, options: VmChangeOptions = {}): Promise<DeclarationChange> {
    const { finder, obstacles, transactions } = this.#options;
    const affected = () => {
      const { declaration, dropped, kept } =
        'nics' in request ? { declaration: request } : amend(this.#options, scope, request);
      const check = (address: AllocationResult): void => {
        const isRepeated = !address.created && !kept?.some((each) => isSameAllocation(each, address));
        if (isRepeated) refuseRecord(obstacles, scope, address);
      };
      return { ...this.#replacing(scope, declaration, dropped), declaration: { ...declaration, check }, kept };
    };
    const decide = (origin: Origin, earmark: Earmark, subject: ReturnType<typeof affected>) => {
      const current = () => finder.assemble(request.vmId, finder.visible(scope, request));
      const decision = decideIfExpected(options, current, () =>
        this.#decide(scope, subject.declaration, subject, origin, earmark),
      );
      return { ...decision, result: { ...decision.result, kept: subject.kept } };
    };

    const declared = transactions.order.runRelease((turn) =>
      commitOnLatest(transactions, scope, affected, decide, options, turn),
    );
    const nics = 'nics' in request ? request.nics : request.changedNics;
    return options.dryRun ? declared : this.#counted(declared, nics.flatMap(({ networks }) => networks).length);
  }

  /**
   * Allocates the declared addresses that the VM lacks. It releases an address only to replace it, if the declaration asks for that. It
   * does not check that a host's token stays within its own host; `prepare` must do that.
   *
   * @param prepare called once, on the latest state. It returns a function that is called for each attempt, enforces the limits of a
   *   host's token, and returns the declaration
   * @throws PoolError as {@link declare}
   */
  add(scope: Scope, prepare: () => Promise<() => Declaration>, assurances: Assurances): Promise<DeclarationResult> {
    return this.#counted(this.#add(scope, prepare, assurances), 1);
  }

  async #add(
    scope: Scope,
    prepare: () => Promise<() => Declaration>,
    assurances: Assurances,
  ): Promise<DeclarationChange> {
    const { transactions } = this.#options;
    const turn = transactions.order.nextTurn();
    await transactions.latest();
    const declarationNow = await prepare();
    const anyHost = { ...scope, host: undefined };
    const affected = () => {
      const declaration = declarationNow();
      return { ...this.#adding(anyHost, declaration), declaration };
    };
    const decide = (origin: Origin, earmark: Earmark, subject: ReturnType<typeof affected>) => ({
      ...this.#decide(anyHost, subject.declaration, subject, origin, earmark),
      assurances,
    });
    return transactions.commit(scope, affected, decide, turn);
  }

  /** Updates the allocation counters with the outcome. @param wanted the number of addresses to count if the declaration fails */
  async #counted(declared: Promise<DeclarationChange>, wanted: number): Promise<DeclarationChange> {
    const { counters } = this.#options;
    try {
      const result = await declared;
      counters.allocated(result.declared);
      return result;
    } catch (error) {
      counters.failed(error, wanted);
      throw error;
    }
  }

  /**
   * Releases all allocations of a VM, or none. Returns the VM as it was, without the allocations that are not the named instance's.
   *
   * @throws PoolError `allocation_not_found`, `host_mismatch`, `ambiguous_vrf`
   */
  async remove(scope: Scope, removal: Removal, options: ChangeOptions = {}): Promise<Vm> {
    const { finder, realms, transactions } = this.#options;
    const { vmId, instance } = removal;
    const affected = () => {
      const all = finder.visible(scope, removal);
      return { ...affectedOf(vmId, all, []), all };
    };

    const decide = (origin: Origin, _earmark: Earmark, { all }: ReturnType<typeof affected>) => {
      if (all.length === 0) throw vmNotFoundError(vmId);
      const ofRealms = Map.groupBy(all, ({ network }) => realms.keyOf(network));
      const named = [...ofRealms.values()]
        .filter((some) => instance === undefined || isOfInstance(some, instance))
        .flat();
      if (!removal.allVrfs && realms.of(named).length > 1) {
        throw severalRealmsError(vmId, named, 'set all_vrfs to release all of them');
      }

      const host = scope.host ?? removal.host;
      const vms = vmsAmong(realms, named);
      if (host === undefined && !removal.allVrfs && vms.length > 1) throw severalHostsError(vmId, named);

      const existing = host === undefined ? named : withoutNamesakes(vms, host);
      const releases = existing.map(({ network, allocation }) => decideHostRelease(network, allocation, host, origin));
      const refused = releases.filter(({ refusal }) => refusal !== undefined);
      const events = (refused.length > 0 ? refused : releases).flatMap((release) => release.events);
      return { events, result: { vm: finder.assemble(vmId, existing), refusal: refused[0]?.refusal } };
    };

    const { vm, refusal } = await transactions.order.runRelease((turn) =>
      commitOnLatest(transactions, scope, affected, decide, options, turn),
    );
    if (refusal) throw refusal;
    return vm;
  }

  #adding(scope: Scope, declaration: Declaration): Subject {
    const { finder, realms } = this.#options;
    const { link } = declaration;
    const all = link?.allocations ?? finder.visible(scope, declaration);
    const slots = this.#matcher.match(scope, declaration, all);
    const own = realms.of(link && slots.length === 0 ? all : slots);
    const existing = all.filter(({ network }) => own.includes(realms.keyOf(network)));
    const locked = [...existing, ...(link?.superseded ?? [])];
    return { ...affectedOf(link?.uuid ?? declaration.vmId, locked, slots), slots, existing, releasable: [] };
  }

  /** @param dropped what may be released, instead of all that earlier declarations have listed */
  #replacing(scope: Scope, declaration: Declaration, dropped?: readonly LocatedAllocation[]): Subject {
    const { finder, realms } = this.#options;
    const { vmId } = declaration;
    const visible = finder.visible(scope, declaration);
    const slots = this.#matcher.match(scope, declaration, visible);
    const earlier = visible.filter(isDeclared);
    const own = realms.of([...(slots.length === 0 ? earlier.slice(0, 1) : slots), ...(dropped ?? [])]);
    const isOwn = ({ network }: LocatedAllocation) => own.includes(realms.keyOf(network));
    if (!earlier.every(isOwn)) {
      throw severalRealmsError(vmId, [...slots, ...earlier], 'first release the addresses that it gives up');
    }
    const existing = finder.onAnyHost(scope, declaration).filter(isOwn);
    const mayGo = (located: LocatedAllocation) =>
      dropped ? dropped.some((each) => isSameAllocation(each, located)) : isDeclared(located);
    const releasable = existing.filter(
      (located) => mayGo(located) && !located.allocation.attributes.floating && !finder.isBeingRenumbered(located),
    );
    // A NIC that an amendment removes by name is not a renamed one.
    const renamed = dropped ? slots : withRenamedNics(slots, existing, releasable);
    const filled = declaration.replace ? withPredecessors(renamed, releasable) : renamed;
    return { ...affectedOf(vmId, existing, slots), slots: filled, existing, releasable };
  }

  #decide(
    scope: Scope,
    request: Declaration,
    subject: Subject,
    origin: Origin,
    earmark: Earmark,
  ): Decision<DeclarationChange> {
    const { finder } = this.#options;
    const { slots, existing, releasable } = subject;
    const superseded = request.link?.superseded ?? [];
    const placed = [...existing, ...superseded];
    const force = request.force === true || isStranded(this.#options, placed, request.report);
    const placement = placementOf(scope, { ...request, force }, placed);

    const replace = (replacement: ReplacementAddress) => {
      refuseReplacementInMigration(request, existing);
      return this.#replacer.decide(scope, replacement, origin);
    };
    const before = finder.assemble(request.vmId, existing);
    const draft = new DeclarationDraft(this.#options, {
      scope,
      origin,
      earmark,
      replace,
      declaration: request,
      before,
      placement,
      slots,
    });

    const unlisted = existing.filter(
      (each) => !slots.some(({ current }) => current && isSameAllocation(current, each)),
    );
    const givenUp = unlisted.filter((each) => releasable.includes(each));
    for (const located of [...superseded, ...givenUp]) draft.release(located);
    for (const located of unlisted.filter((each) => !releasable.includes(each))) draft.leave(located);
    if (draft.released.length > 0) refuseReleaseInMigration(request, existing);

    // One MAC may be in several networks, as with a VLAN.
    const macs = new Map<string, number>();
    const claim = (network: Network, mac: string | undefined, position: number) => {
      if (mac !== undefined && mac !== 'auto' && macs.getOrInsert(`${network.id} ${mac}`, position) !== position) {
        throw invalid(`nics[${position}].mac`, `another NIC of this VM has the MAC ${mac} in ${network.cidrText}`);
      }
    };
    for (const [position, nic] of request.nics.entries()) {
      const own = slots.filter((slot) => slot.nic === nic);
      const isRenamed = (located: LocatedAllocation) =>
        slots.some((slot) => slot.nic !== nic && slot.current && isSameAllocation(slot.current, located));
      const mac = macOf(
        nic,
        own,
        existing.filter((located) => !isRenamed(located)),
      );
      for (const { network } of own) claim(network, mac, position);
      for (const { network, allocation } of draft.addNic(own, mac)) {
        claim(network, fixedMacAt(network, allocation.offset), position);
      }
    }

    const { events, declared, others, released } = draft;
    const untouched = finder.visible(scope, request).filter((a) => !existing.some((b) => isSameAllocation(a, b)));
    const vm = finder.assemble(before.id, [...declared, ...others, ...untouched]);
    return {
      events,
      confirmed: declared,
      workload: request.workload,
      result: { before, vm, created: existing.length === 0 && declared.length > 0, declared, released },
    };
  }
}

/** Returns the MAC that a declaration gives a NIC. If the declaration names no MAC, the NIC keeps its MAC, even in another network. */
function macOf(nic: DeclaredNic, slots: readonly Slot[], existing: readonly LocatedAllocation[]): string | undefined {
  if (nic.mac !== undefined && nic.mac !== 'auto') return nic.mac;
  refuseSeveralMacs(slots);
  const own = [
    ...slots.flatMap(({ current }) => current ?? []),
    ...existing.filter(({ allocation }) => allocation.nic === nic.name),
  ];
  return macsOf(own)[0] ?? nic.mac;
}

/**
 * Refuses a NIC whose existing addresses have different MACs. Choosing either MAC would reassign the other address to a guest interface
 * that does not have it.
 */
function refuseSeveralMacs(slots: readonly Slot[]): void {
  const [first] = slots;
  const macs = macsOf(slots.flatMap(({ current }) => current ?? []));
  if (!first || macs.length < 2) return;
  const text = `The addresses for ${first.nic.name} have the MACs ${macs.join(' and ')}: declare a NIC for each, or set mac to the one that they should share`;
  throw new PoolError('address_mismatch', text, { field: `nics[${first.position}].mac` });
}

/** Returns the locks for a change of a VM: the VM itself, and the owners of its existing and new allocations. */
export function affectedOf(
  vm_id: string,
  existing: readonly LocatedAllocation[],
  slots: readonly { readonly network: Network; readonly nic: Pick<DeclaredNic, 'name'> }[],
): Affected {
  const owners = [
    `\0vm/${foldVm(vm_id)}`,
    ...existing.flatMap(({ network, allocation }) => ownerLockKey(network, allocation) ?? []),
    // Also lock the owner without a NIC name, under which hooks allocate, because the slot may take over that allocation.
    ...slots.flatMap(({ network, nic: { name } }) =>
      [name, ''].flatMap((nic) => ownerLockKey(network, storedOwner(network, { vm_id, nic })) ?? []),
    ),
  ];
  return {
    networks: [...new Set([...existing, ...slots].map(({ network }) => network))],
    owners: [...new Set(owners)],
  };
}

function severalHostsError(vm_id: string, all: readonly LocatedAllocation[]): PoolError {
  const text =
    `${vm_id} may be several VMs, because it has addresses on the hosts ${[...hostsOfVm(all)].sort().join(', ')}: ` +
    'set host (--host) to delete only one. If it is one VM, set all_vrfs (--all-vrfs) to release all of them';
  return new PoolError('ambiguous_vrf', text, { field: 'host', vm_id });
}

/** If one of these VMs is on a host, leaves out those on other hosts. */
function withoutNamesakes(vms: readonly OneVm[], host: string): LocatedAllocation[] {
  const isHere = (vm: OneVm) => isVmOnHost(vm, host);
  return (vms.some(isHere) ? vms.filter((vm) => isHere(vm) || !placeOfVm(vm)) : vms).flat();
}

/** Whether an instance has declared some of a VM's allocations, and no other instance has declared any. */
function isOfInstance(all: readonly LocatedAllocation[], instance: string): boolean {
  const instances = new Set(all.flatMap(({ allocation }) => instanceOf(allocation.attributes) ?? []));
  return instances.size === 1 && instances.has(instance);
}

function isDeclared({ allocation }: LocatedAllocation): boolean {
  return declaredPosition(allocation.attributes) !== undefined;
}
