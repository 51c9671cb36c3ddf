import { formatAddress } from '../../../../src/base/net/address.ts';
import { type Cidr, contains, firstHost, formatCidr, lastHost, overlaps } from '../../../../src/base/net/cidr.ts';

/** A network of the model. */
export interface ModelNetwork {
  readonly id: string;
  readonly vrf: string;
  readonly name: string | undefined;
  cidr: Cidr;
}

/** An allocation of the model. */
export interface ModelAllocation {
  readonly id: string;
  readonly network: ModelNetwork;
  readonly ip: string;
  readonly vm: string;
  isReleased: boolean;
}

/** The code of an error, and the networks that it lists. */
export interface Refusal {
  readonly code: string;
  readonly candidates?: readonly string[];
}

/** Networks of several VRFs: two lists, which every question searches from the beginning. */
export class VrfModel {
  networks: ModelNetwork[] = [];
  /** In the order in which they were made; those that are released too. */
  readonly allocations: ModelAllocation[] = [];

  /** The network that an id, a name, or a CIDR refers to. @param vrf undefined: the only VRF that has one */
  resolve(text: string, vrf: string | undefined): ModelNetwork | Refusal {
    const isNamed = ({ id, name, cidr }: ModelNetwork) => [id, name, formatCidr(cidr)].includes(text);
    return onlyOne(this.#of(vrf).filter(isNamed), 'network_not_found');
  }

  /** The network that contains an address. @param missing the code when there is none */
  at(ip: string, vrf: string | undefined, missing: string): ModelNetwork | Refusal {
    return onlyOne(
      this.#of(vrf).filter(({ cidr }) => addressesOf(cidr).includes(ip)),
      missing,
    );
  }

  /** Why a network cannot be added; undefined when it can. */
  refusalOfNetwork(vrf: string, cidr: Cidr, name: string | undefined): Refusal | undefined {
    const others = this.#of(vrf);
    if (others.some((one) => overlaps(one.cidr, cidr))) return { code: 'network_overlap' };
    return name !== undefined && others.some((one) => one.name === name) ? { code: 'network_exists' } : undefined;
  }

  /** Why a network cannot get another CIDR; undefined when it can. */
  refusalOfCidr(network: ModelNetwork, cidr: Cidr): Refusal | undefined {
    const others = this.#of(network.vrf).filter((one) => one !== network);
    if (others.some((one) => overlaps(one.cidr, cidr))) return { code: 'network_overlap' };
    const hosts = hostsOf(cidr);
    return this.live(network).every(({ ip }) => hosts.includes(ip)) ? undefined : { code: 'network_in_use' };
  }

  /** Why a VM that has no address of a network cannot get one; undefined when it can. @param ip the requested address */
  refusalOfAllocation(network: ModelNetwork, ip: string | undefined): Refusal | undefined {
    const free = this.free(network);
    if (ip === undefined) return free.length > 0 ? undefined : { code: 'pool_exhausted' };
    if (free.includes(ip)) return undefined;
    if (!addressesOf(network.cidr).includes(ip)) return { code: 'invalid_address' };
    return { code: hostsOf(network.cidr).includes(ip) ? 'address_taken' : 'address_reserved' };
  }

  /** The allocations that are not released, of a network or of all. */
  live(network?: ModelNetwork): ModelAllocation[] {
    return this.allocations.filter((one) => !one.isReleased && (network === undefined || one.network === network));
  }

  /** The allocations of an address, newest first. */
  history(ip: string, vrf: string | undefined): ModelAllocation[] {
    return this.allocations.filter((one) => one.ip === ip && (vrf === undefined || one.network.vrf === vrf)).reverse();
  }

  /** The addresses that a VM can get. */
  free(network: ModelNetwork): string[] {
    const taken = this.live(network).map(({ ip }) => ip);
    return hostsOf(network.cidr).filter((ip) => !taken.includes(ip));
  }

  #of(vrf: string | undefined): ModelNetwork[] {
    return this.networks.filter((one) => vrf === undefined || one.vrf === vrf);
  }
}

/** All addresses of a small network. */
function addressesOf(cidr: Cidr): string[] {
  const all: string[] = [];
  for (let value = cidr.base; contains(cidr, { family: cidr.family, value }); value++) {
    all.push(formatAddress(cidr.family, value));
  }
  return all;
}

/** Those that a VM can have. */
function hostsOf(cidr: Cidr): string[] {
  const before = firstHost(cidr) - cidr.base;
  const after = lastHost(cidr) - cidr.base + 1n;
  return addressesOf(cidr).slice(Number(before), Number(after));
}

function onlyOne(found: readonly ModelNetwork[], missing: string): ModelNetwork | Refusal {
  const [first, second] = found;
  if (!first) return { code: missing };
  return second ? { code: 'ambiguous_vrf', candidates: found.map(({ id }) => id).sort() } : first;
}
