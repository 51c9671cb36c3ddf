// A pin is a static host of a hypervisor's dnsmasq that ippool did not write, such as a `<host>` entry of a libvirt network. Pins are
// stored beside the sightings of agents, and lapse as they do.
import { SetMap } from '../../base/collections/set-map.ts';
import type { Observation, ObservedAddress } from './resource.ts';
import { AGENTS } from './agents.ts';
import type { Sighting } from './source.ts';

interface PinnedAddress extends ObservedAddress {
  readonly tags: { readonly host: string };
}

export type StoredPin = Sighting & Observation<PinnedAddress>;

export function pinnedAddress(host: string, ip: string, mac: string | undefined): PinnedAddress {
  return {
    kind: 'address',
    id: `${ip}/${mac ?? ''}/${host}`,
    ip,
    source: 'static',
    ...(mac && { mac }),
    tags: { host },
  };
}

export function isPin(sighting: Sighting): sighting is StoredPin {
  const { provider, resource } = sighting;
  return provider === AGENTS && resource.kind === 'address' && resource.source === 'static';
}

/** The pins of all VRFs. */
export class PinIndex {
  readonly #byIp = new SetMap<string, StoredPin>();
  readonly #byMac = new SetMap<string, StoredPin>();
  readonly #byHost = new SetMap<string, StoredPin>();
  readonly all = new Set<StoredPin>();

  get isEmpty(): boolean {
    return this.all.size === 0;
  }

  at(ip: string): readonly StoredPin[] {
    return this.#byIp.get(ip);
  }

  ofMac(mac: string): readonly StoredPin[] {
    return this.#byMac.get(mac);
  }

  ofHost(host: string): readonly StoredPin[] {
    return this.#byHost.get(host);
  }

  change(method: 'add' | 'delete', pin: StoredPin): void {
    const { ip, mac, tags } = pin.resource;
    this.#byIp[method](ip, pin);
    if (mac !== undefined) this.#byMac[method](mac, pin);
    this.#byHost[method](tags.host, pin);
    this.all[method](pin);
  }
}
