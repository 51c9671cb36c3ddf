import { Mutex } from 'async-mutex';
import { findDomains } from '../../drift/diff/domain.ts';
import { mapDomain, type RoutingDomain } from '../../../observed/routing-domain.ts';
import type { DiffInput } from '../../drift/diff/drift.ts';
import { resolveLinks } from '../../drift/diff/linked.ts';
import { cidrsOf } from '../../drift/diff/overlaps.ts';
import { BITS, type Family, parseAddress } from '../../../../base/net/address.ts';
import { type Cidr, contains, overlaps, parseCidr } from '../../../../base/net/cidr.ts';
import { cidrRangeOf } from '../../../../base/net/placement.ts';
import type { Range } from '../../../../base/net/range.ts';
import type { FindOccupied, Occupancy } from '../../../../core/engine/ports/occupied.ts';
import { nextSlice } from '../../../../base/timing/time-slicer.ts';

/** An observed network, with the blocks that it uses. */
interface Occupant {
  readonly domain: RoutingDomain;
  /**
   * The CIDRs of the provider's network, such as a VPC. They count as occupied only in a container that is strictly larger. A container
   * that is the VPC itself, or a part of it, can still be carved into subnets.
   */
  readonly outer: readonly Cidr[];
  /** The network's subnets or, if no subnets are known, its addresses. */
  readonly inner: readonly Cidr[];
  /** For each address family, the smallest range around all these blocks. A search outside of it can skip the network. */
  readonly bounds: readonly Range[];
}

/** The number of entries processed in one turn of the event loop, which is about a millisecond of work. */
const SLICE = 1000;

/**
 * Finds the prefixes that providers report as in use. It reads the observed state instead of the diff, because each newly carved network
 * outdates the diff, and the next request would have to wait for a new one.
 */
export class OccupiedBlocks implements Occupancy {
  readonly #input: DiffInput;
  readonly #mutex = new Mutex();
  #version = 0;
  #occupants: readonly Occupant[] = [];

  constructor(input: DiffInput) {
    this.#input = input;
  }

  get version(): number {
    return this.#input.observed.version;
  }

  async load(): Promise<FindOccupied> {
    await this.#mutex.runExclusive(() => this.#refresh());
    return (vrf, container) => {
      const { family, first, last } = cidrRangeOf(container);
      const isNear = (range: Range) => range.family === family && range.first <= last && range.last >= first;
      return this.#occupants
        .filter(({ bounds }) => bounds.some(isNear))
        .flatMap(({ domain, outer, inner }) => {
          const blocks = [
            ...outer.filter((cidr) => cidr.prefixLength > container.prefixLength && contains(container, cidr)),
            ...inner.filter((cidr) => overlaps(container, cidr)),
          ];
          return blocks.length > 0 && this.#vrfOf(domain) === vrf ? blocks : [];
        });
    };
  }

  async #refresh(): Promise<void> {
    const { version } = this.#input.observed;
    if (version === this.#version) return;
    const steps = findOccupants(this.#input);
    let step = steps.next();
    for (let count = 1; !step.done; step = steps.next()) if (count++ % SLICE === 0) await nextSlice();
    this.#occupants = step.value;
    this.#version = version;
  }

  /** Links, mappings, and rules change without a sync, so the VRF is not cached. */
  #vrfOf(domain: RoutingDomain): string {
    const { network, subnets } = domain;
    const links = (network ? [network, ...subnets] : subnets).flatMap(({ key }) => this.#input.records.linksOf(key));
    const vrfs = new Set(resolveLinks(this.#input, links).map(({ block }) => block.vrf));
    return mapDomain(this.#input, domain, vrfs).vrf;
  }
}

function* findOccupants(input: DiffInput): Generator<unknown, Occupant[], void> {
  const parse = (texts: readonly string[]) => texts.flatMap((text) => parseCidr(text) ?? []);
  const occupants: Occupant[] = [];
  for (const domain of yield* findDomains(input)) {
    const { network, subnets, addresses } = domain;
    if (network?.resource.is_pool) continue;

    const inner: Cidr[] = [];
    for (const subnet of subnets) {
      inner.push(...parse(cidrsOf(subnet)));
      yield;
    }
    if (inner.length === 0) {
      for (const { resource, stale_since } of addresses) {
        const ip = stale_since === undefined ? parseAddress(resource.ip) : undefined;
        if (ip) inner.push({ family: ip.family, base: ip.value, prefixLength: BITS[ip.family] });
        yield;
      }
    }

    const outer = parse(cidrsOf(network));
    occupants.push({ domain, outer, inner, bounds: yield* boundsOf(outer.concat(inner)) });
  }
  return occupants;
}

function* boundsOf(blocks: readonly Cidr[]): Generator<unknown, Range[], void> {
  const bounds = new Map<Family, Range>();
  for (const block of blocks) {
    const { family, first, last } = cidrRangeOf(block);
    const known = bounds.get(family) ?? { first, last };
    bounds.set(family, {
      family,
      first: first < known.first ? first : known.first,
      last: last > known.last ? last : known.last,
    });
    yield;
  }
  return [...bounds.values()];
}
