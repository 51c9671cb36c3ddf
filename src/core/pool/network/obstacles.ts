/*
 * "May this address be given out?" has two halves. What the pool stores is in ../decide/choice/address-state.ts. This file has what a
 * running service knows besides: each source lists its obstacles, and base/obstacle-kinds.ts says who gets past each kind. Obstacles only
 * influence decisions; the stored state and replay never depend on them.
 */
import type { Span } from '../../../base/collections/span.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import { type ErrorCode, PoolError } from '../../../base/errors.ts';
import {
  describeObstacle,
  OBSTACLE_KINDS,
  type ObstacleFacts,
  type ObstacleKind,
  type ObstacleRules,
} from '../../../base/obstacle-kinds.ts';
import type { LocatedAllocation } from '../allocation/located-allocation.ts';
import { isSameVm } from '../owner/normalize.ts';
import type { Network } from './network.ts';
import type { Pins } from './pins.ts';

/** The VM and the NIC that want an address. */
export interface Applicant {
  readonly vm_id: string;
  /** The UUID under which hosts report a linked VM. */
  readonly linked_uuid?: string | null | undefined;
  /** Undefined if the NIC has no MAC yet. */
  readonly mac?: string | undefined;
}

export interface Obstacle extends ObstacleFacts {
  readonly kind: ObstacleKind;
  readonly offset: bigint;
  /** The MAC of a device that was seen. */
  readonly mac?: string | undefined;
  /** Whether the applicant itself is what is in the way. Returns undefined if that is unknown. */
  isOf?(applicant: Applicant): boolean | undefined;
}

/** What one source knows about one network. */
export interface ObstacleLookup {
  /** A search continues after the offset of the first obstacle that stops it. */
  within(span: Span): Iterable<Obstacle>;
  /** A quicker way to {@link NetworkObstacles.findAny}. */
  findAny?(span: Span): bigint | undefined;
}

/** Returns every offset at which an obstacle may be, and possibly more. They are in no order, and may be repeated. */
export type FindCandidates = (network: Network) => bigint[];

export interface ObstacleSource {
  readonly kinds: readonly ObstacleKind[];
  /** Changes whenever the obstacles may have changed, so that counts can be cached. */
  readonly version: number | string;
  /** Returns undefined if the network has none of these obstacles. Every allocation calls it. */
  in(network: Network): ObstacleLookup | undefined;
  /** Needed only if the lookup cannot search a whole network. */
  candidates?(): Steps<FindCandidates>;
}

/** What else the allocator asks about the site. None of it is an obstacle at one address. */
export interface SiteKnowledge {
  /** A pin is an obstacle for other NICs, but chooses the address of its own. */
  readonly pins: Pins;
  /**
   * Throws `agents_pending` while any unused address may be that of a guest whose host has yet to report.
   *
   * @param network absent for one that is about to be added, which waits while any other does
   */
  refuseChoice(network?: Network): void;
  /** Returns the offset that a router probably has, if the network's settings do not protect it. */
  routerOf(network: Network): bigint | undefined;
  /** Returns the names of the hypervisors that have one of their own addresses in the span. */
  hostsIn(network: Network, span: Span): string[];
}

type Way = keyof ObstacleRules;

const NEW_VM: Applicant = { vm_id: '' };

/** The obstacles of all networks. */
export class Obstacles {
  readonly site: SiteKnowledge;
  readonly #sources: readonly ObstacleSource[];

  /** @param sources if several have an obstacle at one address, messages name that of the first */
  constructor(sources: readonly ObstacleSource[], site: SiteKnowledge) {
    this.#sources = sources;
    this.site = site;
  }

  /** See {@link ObstacleSource.version}. */
  get version(): string {
    return this.#sources.map(({ version }) => version).join();
  }

  with(source: ObstacleSource): Obstacles {
    return new Obstacles([source, ...this.#sources], this.site);
  }

  /** Use the result for one request only, because it leaves out the sources that have nothing now. */
  in(network: Network): NetworkObstacles {
    const found: Consulted[] = [];
    for (const source of this.#sources) {
      const lookup = source.in(network);
      if (lookup) found.push({ kinds: source.kinds, lookup });
    }
    return new NetworkObstacles(found);
  }

  /** Prepares a lookup of the offsets to check in each network, so that nobody has to check all addresses. */
  *candidates(): Steps<FindCandidates> {
    const finders: FindCandidates[] = [];
    for (const source of this.#sources) {
      const all = (network: Network) =>
        Array.from(source.in(network)?.within(network.assignable.space) ?? [], ({ offset }) => offset);
      finders.push(source.candidates ? yield* source.candidates() : all);
    }
    return (network) => finders.flatMap((find) => find(network));
  }

  /** Returns the free offsets that guests use as static addresses. Statistics count them as allocated. */
  occupiedIn(network: Network): bigint[] {
    const all = this.in(network).within(network.assignable.space, 'static_address');
    return [...new Set(all.map(({ offset }) => offset))].filter((offset) => network.free.has(offset));
  }

  /** Returns what keeps a VM from the address that it has on record. A backup may give it an address that it has released since. */
  againstRecord({ network, allocation: { offset, last, vm_id, attributes } }: LocatedAllocation): Obstacle | undefined {
    return this.in(network).blocking('record', { first: offset, last }, { vm_id, linked_uuid: attributes.linked_uuid });
  }
}

interface Consulted {
  readonly kinds: readonly ObstacleKind[];
  readonly lookup: ObstacleLookup;
}

/** The obstacles of one network. */
export class NetworkObstacles {
  readonly #sources: readonly Consulted[];

  constructor(sources: readonly Consulted[]) {
    this.#sources = sources;
  }

  get isEmpty(): boolean {
    return this.#sources.length === 0;
  }

  /** Returns undefined if a span has no obstacle, not even a suspected one, or else the last offset that a search should skip. */
  findAny(span: Span): bigint | undefined {
    for (const { lookup } of this.#sources) {
      const found = lookup.findAny ? lookup.findAny(span) : Iterator.from(lookup.within(span)).find(Boolean)?.offset;
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Returns the first obstacle that keeps a span from an applicant, or by default from a new VM without a MAC. */
  blocking(way: Way, span: Span, applicant = NEW_VM): Obstacle | undefined {
    for (const { kinds, lookup } of this.#sources) {
      if (kinds.every((kind) => OBSTACLE_KINDS[kind][way] === undefined)) continue;
      for (const obstacle of lookup.within(span)) {
        if (!letsPass(obstacle, way, applicant)) return obstacle;
      }
    }
    return undefined;
  }

  /** Returns what keeps an address from every new VM. */
  withholding(offset: bigint): Obstacle | undefined {
    return this.blocking('choice', { first: offset, last: offset });
  }

  /** Returns an obstacle that shows that a host lists an address of the span for another VM. */
  listedForOther(span: Span, applicant: Applicant): Obstacle | undefined {
    return this.within(span, 'running_guest', 'listed_vm').find((obstacle) => !obstacle.isOf?.(applicant));
  }

  /** Returns a sighting of a device with another MAC, even an old or doubtful one. */
  otherDevice(span: Span, applicant: Applicant): Obstacle | undefined {
    return this.within(span, 'device', 'suspected_device').find(
      ({ mac }) => mac !== undefined && mac !== applicant.mac,
    );
  }

  /** Returns the obstacles of some kinds. */
  within(span: Span, ...wanted: readonly ObstacleKind[]): Obstacle[] {
    return this.#sources
      .filter(({ kinds }) => kinds.some((kind) => wanted.includes(kind)))
      .flatMap(({ lookup }) => [...lookup.within(span)].filter(({ kind }) => wanted.includes(kind)));
  }
}

function letsPass(obstacle: Obstacle, way: Way, applicant: Applicant): boolean {
  const passage = OBSTACLE_KINDS[obstacle.kind][way];
  if (passage === undefined) return true;
  if (passage === 'nobody') return false;
  return obstacle.isOf?.(applicant) ?? passage === 'unless_other';
}

/** Whether a host's name for a guest means the applicant's VM. */
export function isApplicantsVm({ vm_id, linked_uuid }: Applicant, guest: string): boolean {
  return isSameVm(guest, vm_id) || isSameVm(guest, linked_uuid ?? vm_id);
}

/** Returns the details of an error whose message names an obstacle. They let the message be concealed from a limited token. */
export function obstacleDetailsOf({ kind, host, guest }: Obstacle): Record<string, unknown> {
  return { obstacle: kind, ...(host !== undefined && { hosts: [host] }), ...(guest !== undefined && { guest }) };
}

/** Returns the remedy for an obstacle, and the command for it, if its kind has one. */
export function obstacleRemedyOf(network: Network, obstacle: Obstacle): [string, string] | undefined {
  const ip = network.ipAt(obstacle.offset);
  return OBSTACLE_KINDS[obstacle.kind].remedy?.({ ...obstacle, ip, network: network.id });
}

/** Returns the sentences that name an obstacle's address, its reason, and its remedy. */
export function explainObstacle(network: Network, obstacle: Obstacle): string {
  const remedy = obstacleRemedyOf(network, obstacle);
  return `${network.ipAt(obstacle.offset)} is ${describeObstacle(obstacle)}${remedy ? `. ${remedy.join(': ')}` : ''}`;
}

export function obstacleError(code: ErrorCode, network: Network, obstacle: Obstacle, details: object = {}): PoolError {
  const place = { ip: network.ipAt(obstacle.offset), network: network.id };
  return new PoolError(code, explainObstacle(network, obstacle), {
    ...place,
    ...obstacleDetailsOf(obstacle),
    ...details,
  });
}
