import { formatAddress } from '../../../src/base/net/address.ts';
import { parseCidr } from '../../../src/base/net/cidr.ts';
import { Random } from '../random.ts';
import type { Json } from './node.ts';
import type { Feature, Profile } from './profile.ts';

export const HOSTS = ['hv1', 'hv2'];
/** The networks that clients add. Several overlap, and the first three exist from the start. */
export const CIDRS = [
  '10.1.0.0/27',
  '10.2.0.0/27',
  'fd00:1::/124',
  '10.3.0.0/29',
  '10.3.0.8/29',
  '10.1.0.32/27',
  '10.1.0.0/28',
];
export const CONTAINER = '10.4.0.0/24';

export interface KnownNetwork {
  readonly id: string;
  readonly cidr: string;
  readonly vrf: string;
}

/** What the clients of a run share. They learn it from responses, so it is often out of date. */
export interface World {
  readonly profile: Profile;
  /** See {@link ./site.ts}. */
  readonly receiver: string;
  /** Returns an ID token for a new session of a user; undefined if users do not sign in. */
  readonly signIn: ((user: string) => Promise<string>) | undefined;
  networks: readonly KnownNetwork[];
  /** The IDs of the allocations that were granted last. */
  readonly allocations: string[];
}

/** The random choices of one client. There are few values of each kind, so that requests collide. */
export class Draw extends Random {
  readonly world: World;
  /** Sends a GET. Resolves with the body, or with undefined if the request fails. */
  readonly read: (url: string) => Promise<Json>;

  constructor(seed: number, world: World, read: Draw['read']) {
    super(seed);
    this.world = world;
    this.read = read;
  }

  /** @param odds a probability, or a feature whose probability depends on the seed */
  chance(odds: number | Feature): boolean {
    return this.next() < (typeof odds === 'number' ? odds : this.world.profile.odds[odds]);
  }

  /** The value, or undefined, which a request leaves out. */
  maybe<T>(odds: number | Feature, value: T): T | undefined {
    return this.chance(odds) ? value : undefined;
  }

  /** From 1 to `most` values. */
  some<T>(most: number, make: () => T): T[] {
    return Array.from({ length: 1 + this.below(most) }, make);
  }

  /** An entry of a list that the service returns; undefined if the list is empty. */
  async listed(url: string, isWanted: (entry: Json) => unknown = () => true): Promise<Json> {
    const body = await this.read(url);
    const entries = (body?.results ?? body ?? []).filter(isWanted);
    return entries[this.below(entries.length)];
  }

  vm(): string {
    return this.pick(this.world.profile.vms);
  }

  host(): string {
    return this.pick(HOSTS);
  }

  /** Usually a MAC that belongs to this VM alone. */
  mac(vm = this.vm(), nic = 0): string {
    const owner = this.chance(0.05) ? this.vm() : vm;
    const index = this.world.profile.vms.findIndex((each) => each === owner.toLowerCase());
    return `52:54:00:00:0${nic}:0${index}`;
  }

  /** The seconds of a lease, if the request has one. */
  ttl(): number | undefined {
    return this.maybe('lease', this.pick([1, 1, 1, 2]));
  }

  /** A time in the near future. */
  soon(): string {
    return new Date(Date.now() + 500 + this.below(3000)).toISOString();
  }

  /** Most requests go to the first two networks. */
  network(): KnownNetwork {
    const { networks } = this.world;
    return this.chance(0.75) ? this.pick(networks.slice(0, 2)) : this.anyNetwork();
  }

  anyNetwork(): KnownNetwork {
    return this.pick(this.world.networks);
  }

  /** The ID or the CIDR of a network. */
  name(network = this.network()): string {
    return this.chance(0.8) ? network.id : network.cidr;
  }

  vrf(): string | undefined {
    return this.maybe(0.15, 'blue');
  }

  /** One of the first addresses after the gateway. */
  ip({ cidr }: Pick<KnownNetwork, 'cidr'> = this.network(), offset = this.offset()): string {
    const { family, base } = parseCidr(cidr)!;
    return formatAddress(family, base + BigInt(offset));
  }

  /** The last address but one, which is seldom taken, so that it can float. */
  lastIp(network: KnownNetwork): string {
    const bits = (network.cidr.includes(':') ? 128 : 32) - prefixLengthOf(network);
    return this.ip(network, Math.max(0, 2 ** bits - 2));
  }

  offset(): number {
    return 2 + this.below(this.world.profile.addresses);
  }

  /** A range of two addresses. */
  range(network: Pick<KnownNetwork, 'cidr'>): string {
    const first = this.offset();
    return `${this.ip(network, first)}-${this.ip(network, first + 1)}`;
  }

  /** The ID of an allocation that may still exist. */
  allocation(): string | undefined {
    const { allocations } = this.world;
    return allocations[this.below(allocations.length)];
  }
}

export function prefixLengthOf({ cidr }: Pick<KnownNetwork, 'cidr'>): number {
  return parseCidr(cidr)!.prefixLength;
}
