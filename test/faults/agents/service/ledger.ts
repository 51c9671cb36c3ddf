import { reducersWithStates } from '../../../../src/server/wiring/reducers.ts';
import { secretDigestOf } from '../../../../src/base/process/secret.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { markOf } from '../../../../src/core/own-labels.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { reservingHostOf } from '../../../../src/core/pool/reservation/reservation.ts';
import { heldIn } from '../../../../src/features/hypervisors/holds/held-addresses.ts';
import type { DomainEvent, Reducers } from '../../../../src/core/store/reducers.ts';
import { type Stage, START } from '../stage.ts';

export interface Grant {
  readonly ip: string;
  /** The ID by which hosts know the VM. */
  readonly vmId: string;
  readonly name: string | undefined;
  readonly mac: string | undefined;
  readonly host: string | undefined;
  readonly migratingTo: string | undefined;
}

export interface Hold {
  readonly ip: string;
  readonly vmId: string;
  readonly hosts: readonly string[];
}

/** The stored log, and the state that a strict replay of it leads to. The checks can read it while the service is down. */
export class Ledger {
  /** Whether this is an old copy, and no agent has proved that yet. */
  hasUnnoticedLoss = false;
  readonly log: DomainEvent[] = [];
  readonly #stage: Stage;
  readonly #pool = new AddressSpace();
  readonly #states = reducersWithStates(this.#pool);
  #grants: Map<string, Grant> | undefined;
  #holds: readonly Hold[] | undefined;
  readonly #digests = new Map<string, string>();
  readonly #grantsByVm = new Map<string, readonly Grant[]>();

  constructor(stage: Stage, events: readonly DomainEvent[] = []) {
    this.#stage = stage;
    this.#replay(events);
  }

  /** The allocations, by address. */
  get grants(): ReadonlyMap<string, Grant> {
    this.#grants ??= new Map(
      [...this.#pool.networks].flatMap((network) =>
        [...network.allocations()].map(
          ({ offset, vm_id, attributes: { hostname, mac, host, migrating_to, linked_uuid } }) => {
            const ip = network.ipAt(offset);
            return [
              ip,
              { ip, vmId: linked_uuid ?? vm_id, name: hostname, mac, host, migratingTo: migrating_to },
            ] as const;
          },
        ),
      ),
    );
    return this.#grants;
  }

  get holds(): readonly Hold[] {
    this.#holds ??= [...this.#pool.networks]
      .flatMap(heldIn)
      .map(({ network, offset, owner, hosts }) => ({ ip: network.ipAt(offset), vmId: owner.vm_id, hosts }));
    return this.#holds;
  }

  /** The hosts that have not registered their VMs since a restore or another loss. */
  get awaited(): string[] {
    const { hosts } = this.#states;
    return [...hosts.all.keys()].filter((name) =>
      this.hasUnnoticedLoss ? !hosts.isDead(name) : hosts.isAwaited(name),
    );
  }

  /** The addresses that living hosts could not register after a restore. The pool gives them to no other VM. */
  get disputes(): { host: string; vmId: string; ip: string; mac: string | undefined }[] {
    return [...this.#states.hosts.all].flatMap(([host, { report, death }]) =>
      death ? [] : (report.disputed ?? []).map(({ vm_id, ip, mac }) => ({ host, vmId: vm_id, ip, mac })),
    );
  }

  /** The hosts for which an address is reserved as their own. */
  hostsAt(ip: string): string[] {
    return [...this.#pool.networks].flatMap((network) =>
      [...network.reservations.values()].flatMap((each) =>
        network.ipAt(each.first) === ip ? (reservingHostOf(each) ?? []) : [],
      ),
    );
  }

  /** The hosts on the list, dead or alive. */
  get hosts(): string[] {
    return [...this.#states.hosts.all.keys()].sort();
  }

  /** Whether a host was declared dead. Only a dead host can be deleted from the list. */
  isDead(host: string): boolean {
    const known = this.#states.hosts.all.get(host);
    return !known || known.death !== undefined;
  }

  /** The hardware that is on record for a host. */
  marksOf(host: string): readonly string[] | undefined {
    return this.#states.hosts.all.get(host)?.report.machine;
  }

  /** Whether a domain is linked to a VM that a user has entered. */
  isLinked(uuid: string): boolean {
    return [...this.#pool.networks].some((network) => network.linkedTo(uuid).length > 0);
  }

  freeIn(name: string): number {
    return Number([...this.#pool.networks].find(({ settings }) => settings.name === name)!.available);
  }

  isReportedUnserved(host: string, mac: string): boolean {
    return this.#states.hosts.all.get(host)?.report.unserved?.some((nic) => nic.mac === mac) ?? false;
  }

  isReportedMissing(host: string, vmId: string): boolean {
    return this.#states.hosts.all.get(host)?.report.missing?.some(({ vm_id }) => vm_id === vmId) ?? false;
  }

  /** Whether the last report of a host says that a running guest keeps one of a VM's holds. */
  isReportedRunning(host: string, vmId: string): boolean {
    const kept = this.#states.hosts.all.get(host)?.report.kept ?? [];
    return [...this.#pool.networks]
      .flatMap(heldIn)
      .some(({ id, owner }) => owner.vm_id === vmId && kept.some((each) => each.id === id && each.by === 'running'));
  }

  knowsToken(secret: string): boolean {
    if (!this.#digests.has(secret)) this.#digests.set(secret, secretDigestOf(secret));
    return this.#states.tokens.find(this.#digests.get(secret)!, START) !== undefined;
  }

  grantsOf(vmId: string): readonly Grant[] {
    const grants = this.#grantsByVm.get(vmId) ?? [...this.grants.values()].filter((grant) => grant.vmId === vmId);
    this.#grantsByVm.set(vmId, grants);
    return grants;
  }

  add(events: readonly DomainEvent[]): void {
    for (const { type, ip = '' } of events) {
      const [host] = type === 'ip_allocated' ? this.hostsAt(ip) : [];
      if (host !== undefined) this.#stage.fail('address of a host', `${ip} of ${host} is allocated`, ip);
    }
    for (const event of events as readonly PoolEvent[]) {
      if (event.type === 'ip_updated' && event.before && 'linked_uuid' in event.before) {
        this.#stage.count(event.linked_uuid ? 'link: made' : 'link: ended');
      }
      // The token of an agent has the name of its host. An address that an agent adds inherits the description of its VM.
      const isImported =
        event.type === 'ip_released' && event.description === 'imported' && !markOf(event.meta, 'addedByAgent');
      if (isImported && event.actor.startsWith('hv')) {
        this.#stage.fail('entered address released', `${event.actor} has released ${event.ip}`, event.ip);
      }
    }
    this.#replay(events);
  }

  /** The state as a backup has it. */
  snapshot(): DomainEvent[] {
    return [...this.#states.reducers.snapshot().events];
  }

  /** Adds what a restore adds to a backup. @param at milliseconds since 1970 */
  disarm(at: number): void {
    this.add(this.#states.reducers.afterRestore(at));
  }

  /** Fails the seed unless the log leads to this state. */
  compareWith(live: Reducers): void {
    const replayed = linesOf(this.#states.reducers);
    const found = linesOf(live);
    const odd = replayed.find((line) => !found.includes(line)) ?? found.find((line) => !replayed.includes(line));
    if (odd !== undefined) this.#stage.fail('state differs', `Only the log or only the live state has ${odd}`);
  }

  #replay(events: readonly DomainEvent[]): void {
    this.#grants = undefined;
    this.#holds = undefined;
    this.#grantsByVm.clear();
    for (const event of JSON.parse(JSON.stringify(events)) as DomainEvent[]) {
      this.log.push(event);
      const violation = this.#states.reducers.admit(event);
      if (violation !== undefined) {
        this.#stage.fail('unreadable log', `${event.type} is refused: ${violation}`, event.ip ?? event.type);
      }
    }
  }
}

function linesOf(reducers: Reducers): string[] {
  return [...reducers.snapshot().events].map((event) => JSON.stringify(reducers.afterReplay(event) ?? null));
}
