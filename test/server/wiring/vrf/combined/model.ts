import type { Network } from '../../../../../src/core/pool/network/network.ts';
import { type Block, has, numbersIn, overlap, type Space } from './space.ts';

/** Addresses in a VRF. */
export interface Place extends Block {
  vrf: string;
}

/**
 * The settings of a network. They are copied from the service, so the model does not repeat how shares are placed, or how a split
 * divides settings. Who has which address, it works out by itself.
 */
export interface ModelNetwork extends Place {
  readonly id: string;
  readonly name: string | undefined;
  readonly site: string | undefined;
  readonly gateway: number | undefined;
  readonly nextHops: readonly number[];
  readonly dnsServers: readonly number[];
  readonly retired: readonly { readonly n: number; readonly at: number }[];
  readonly excluded: readonly Block[];
  readonly pools: readonly (Block & { readonly name: string })[];
  readonly cooldownMs: number;
}

/** An owner is `vm/nic`. */
export interface Holding extends Place {
  readonly id: string;
  readonly owner: string;
  readonly allocatedAt: number;
  readonly isFloating: boolean;
  /** Infinity: it is not a lease. */
  expires: number;
}

export interface ModelReservation extends Place {
  readonly id: string;
  /** Undefined: for nobody. */
  readonly owner: string | undefined;
}

export interface Cooling extends Place {
  readonly owner: string;
  readonly until: number;
}

export interface ModelTenure extends Place {
  readonly owner: string;
  readonly from: number;
  /** Infinity: the owner still has it. */
  until: number;
}

/** What a network contains. */
export interface Contents {
  readonly holdings: readonly Holding[];
  readonly reservations: readonly ModelReservation[];
  readonly cooling: readonly Cooling[];
}

export const meet = (a: Place, b: Place) => a.vrf === b.vrf && overlap(a, b);

/** The reservations here name no NIC, so each is for all NICs of its VM. */
export function isReservedFor(reservation: Pick<ModelReservation, 'owner'>, owner: string | undefined): boolean {
  return reservation.owner !== undefined && owner?.startsWith(reservation.owner) === true;
}

/** Two VRFs as lists, which every question searches from the beginning. Everything is at an address, whichever network has it. */
export class CombinedModel {
  readonly space: Space;
  /** Milliseconds since 1970. */
  now = 0;
  networks: ModelNetwork[] = [];
  holdings: Holding[] = [];
  reservations: ModelReservation[] = [];
  cooling: Cooling[] = [];
  readonly tenures: ModelTenure[] = [];
  /** The networks that can be restored, by their ids. */
  readonly deleted = new Map<string, Contents & { readonly network: ModelNetwork }>();
  /** The networks that have entered or left a VRF. */
  readonly #moves: (Place & { readonly at: number })[] = [];

  constructor(space: Space) {
    this.space = space;
  }

  /** Copies the settings of the networks, and forgets the cool-downs of addresses that are in none. */
  copyNetworks(networks: readonly Network[]): void {
    const { space } = this;
    this.networks = networks.map(({ id, vrf, cidrText, gatewayText, settings }) => ({
      ...space.block(cidrText),
      id,
      vrf,
      name: settings.name,
      site: settings.meta?.site,
      gateway: gatewayText === undefined ? undefined : space.number(gatewayText),
      nextHops: (settings.meta?.routes ?? []).map(({ via }) => space.number(via)),
      dnsServers: (settings.meta?.dns_servers ?? []).map((ip) => space.number(ip)),
      retired: (settings.retired ?? []).map(({ ip, at }) => ({ n: space.number(ip), at })),
      excluded: settings.excluded.map((text) => space.block(text)),
      pools: (settings.pools ?? []).map(({ name, range }) => ({ ...space.block(range), name })),
      cooldownMs: (settings.cooldown_seconds ?? 0) * 1000,
    }));
    this.cooling = this.cooling.filter((each) => this.networkAt(each));
  }

  networkAt(place: Place): ModelNetwork | undefined {
    return this.networks.find((network) => meet(network, place));
  }

  /** Whether another network has the addresses or the name that a network would have in a VRF. */
  isInTheWay(network: Pick<ModelNetwork, 'id' | 'name' | 'first' | 'size'>, vrf: string): boolean {
    const { id, name } = network;
    const others = this.networks.filter((other) => other.id !== id && other.vrf === vrf);
    return others.some((other) => overlap(other, network) || (name !== undefined && other.name === name));
  }

  /** Sets the clock, which ends leases and cool-downs. */
  advance(now: number): void {
    this.now = now;
    for (const holding of this.holdings) if (holding.expires <= now) this.release(holding, holding.expires);
    this.cooling = this.cooling.filter(({ until }) => until > now);
  }

  holdingOf(network: ModelNetwork, owner: string): Holding | undefined {
    return this.holdings.find((each) => each.owner === owner && meet(each, network));
  }

  /** @param from when its tenure starts */
  hold(holding: Holding, from = this.now): void {
    const { vrf, first, size, owner } = holding;
    this.holdings.push(holding);
    this.tenures.push({ vrf, first, size, owner, from, until: Infinity });
    // What is left of a cooling range goes on cooling.
    this.cooling = this.cooling.flatMap((each) =>
      meet(each, holding)
        ? numbersIn(each).flatMap((n) => (has(holding, n) ? [] : { ...each, first: n, size: 1 }))
        : each,
    );
  }

  /** Holds an imported or restored allocation. Its tenure starts at its original time if nothing has happened there since. */
  holdAgain(holding: Holding): void {
    const { allocatedAt } = holding;
    const isUsed =
      this.tenures.some((each) => meet(each, holding) && each.until >= allocatedAt) ||
      this.#moves.some((each) => meet(each, holding) && each.at >= allocatedAt);
    this.hold(holding, isUsed ? this.now : allocatedAt);
  }

  /** Ends an allocation without a cool-down. */
  end(holding: Holding, at = this.now): void {
    this.holdings = this.holdings.filter((each) => each !== holding);
    for (const tenure of this.tenures) if (tenure.until === Infinity && meet(tenure, holding)) tenure.until = at;
  }

  release(holding: Holding, at = this.now): void {
    const { vrf, first, size, owner } = holding;
    this.end(holding, at);
    const cooldownMs = this.networkAt(holding)?.cooldownMs ?? 0;
    if (cooldownMs > 0) this.cooling.push({ vrf, first, size, owner, until: this.now + cooldownMs });
  }

  contentsOf(network: Place): Contents {
    const inside = <T extends Place>(all: readonly T[]) => all.filter((each) => meet(each, network));
    return { holdings: inside(this.holdings), reservations: inside(this.reservations), cooling: inside(this.cooling) };
  }

  move(network: ModelNetwork, vrf: string): void {
    const { holdings, reservations, cooling } = this.contentsOf(network);
    for (const each of [...reservations, ...cooling]) each.vrf = vrf;
    for (const holding of holdings) {
      this.end(holding);
      this.hold({ ...holding, vrf });
    }
    this.#moves.push({ ...network, at: this.now }, { ...network, vrf, at: this.now });
  }

  delete(network: ModelNetwork): void {
    const contents = this.contentsOf(network);
    this.deleted.set(network.id, { network, ...contents });
    for (const holding of contents.holdings) this.end(holding);
    this.reservations = this.reservations.filter((each) => !meet(each, network));
    this.cooling = this.cooling.filter((each) => !meet(each, network));
  }

  restore({ holdings, reservations, cooling }: Contents): void {
    this.reservations.push(...reservations);
    this.cooling.push(...cooling.filter(({ until }) => until > this.now));
    for (const holding of holdings) if (holding.expires > this.now) this.holdAgain(holding);
  }

  /** The addresses that an owner gets if it names them. @param owner undefined: one for which nothing is reserved or cooling */
  available(network: ModelNetwork, owner?: string): number[] {
    const { holdings, reservations, cooling } = this.contentsOf(network);
    const own = reservations.filter((each) => isReservedFor(each, owner));
    const reservedForOthers = reservations.filter((each) => !own.includes(each));
    // A reserved address passes between the NICs of its VM without a cool-down.
    const coolingForOthers = cooling.filter(
      (each) =>
        each.owner !== owner && !own.some((reserved) => meet(reserved, each) && isReservedFor(reserved, each.owner)),
    );
    const taken = [...network.excluded, ...holdings, ...reservedForOthers, ...coolingForOthers];
    return numbersIn(this.space.hosts(network)).filter(
      (n) => n !== network.gateway && !taken.some((block) => has(block, n)),
    );
  }

  /** The addresses that any owner can get without naming them. */
  free(network: ModelNetwork): number[] {
    const onRequest = this.#onRequest(network);
    return this.available(network).filter((n) => !onRequest.includes(n));
  }

  /** The addresses that an owner gets only by naming them. An address is retired while an allocation from that time remains. */
  #onRequest(network: ModelNetwork): number[] {
    const retired = network.retired.filter(({ at }) =>
      this.holdings.some((each) => meet(each, network) && each.allocatedAt <= at),
    );
    return [...network.nextHops, ...network.dnsServers, ...retired.map(({ n }) => n)];
  }

  /** The available addresses that are reserved for an owner. */
  reservedFor(network: ModelNetwork, owner: string): number[] {
    const own = this.reservations.filter((each) => each.owner === owner && meet(each, network));
    return own.length === 0 ? [] : this.available(network, owner).filter((n) => own.some((each) => has(each, n)));
  }

  /** The pool that an address is in; undefined: it is outside all pools. */
  poolAt({ pools }: ModelNetwork, n: number): string | undefined {
    return pools.find((pool) => has(pool, n))?.name;
  }

  /** The pool of a request that names none: the first, if the pools have every address that could ever be free. */
  usualPool(network: ModelNetwork): string | undefined {
    const { gateway, excluded, pools } = network;
    const onRequest = this.#onRequest(network);
    const isOutside = (n: number) =>
      ![gateway, ...onRequest].includes(n) && ![...excluded, ...pools].some((block) => has(block, n));
    return numbersIn(this.space.hosts(network)).some(isOutside) ? undefined : pools[0]?.name;
  }

  /** The free addresses of a request. @param pool undefined: it names none */
  freeIn(network: ModelNetwork, pool: string | undefined): number[] {
    const region = pool ?? this.usualPool(network);
    return this.free(network).filter((n) => this.poolAt(network, n) === region);
  }
}
