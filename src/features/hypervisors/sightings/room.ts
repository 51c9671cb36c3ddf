import { AGENTS } from '../../observed/agents.ts';
import type { Observed } from '../../observed/observed.ts';

/**
 * The maximum number of sightings that one host may store. The limit applies separately to guests, unexpected IPv4 addresses, and
 * unexpected IPv6 addresses, so that temporary IPv6 addresses cannot crowd out IPv4 addresses.
 */
const MAX_PER_HOST = 4096;
/** The maximum number of addresses for one MAC, so that a router that answers for a large subnet cannot use up the host's limit. */
const MAX_PER_MAC = 256;

interface Address {
  readonly ip: string;
  readonly mac: string;
}

/** Limits the number of sightings that one host can store, so that a host cannot fill the service's memory. */
export class SightingRoom {
  readonly #counts = new Map<string, number>();

  constructor(observed: Observed, host: string) {
    for (const { resource } of observed.unexpected) if (resource.tags.host === host) this.takeAddress(resource);
    for (const { kind, sightings } of observed.sources.get(AGENTS)?.listings.values() ?? []) {
      if (kind !== 'vm') continue;
      for (const { resource } of sightings.values()) {
        if (resource.tags?.host === host) this.takeGuest();
      }
    }
  }

  /** @returns false if there is no room */
  takeAddress({ ip, mac }: Address): boolean {
    return this.#take(mac, MAX_PER_MAC) && this.#take(ip.includes(':') ? 'ipv6' : 'ipv4', MAX_PER_HOST);
  }

  takeGuest(): boolean {
    return this.#take('guests', MAX_PER_HOST);
  }

  #take(key: string, limit: number): boolean {
    const count = this.#counts.get(key) ?? 0;
    this.#counts.set(key, count + 1);
    return count < limit;
  }
}
