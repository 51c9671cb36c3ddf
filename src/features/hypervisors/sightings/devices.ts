import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import { isSighted } from '../../observed/agents.ts';
import { isObservedIn } from '../../observed/routing-domain.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Pins } from '../../../core/pool/network/pins.ts';
import type { DeviceDirectory, UnrecordedDevice } from '../../../core/engine/ports/devices.ts';
import { staticUsesIn } from '../holds/static-addresses.ts';
import type { SightingOptions } from './options.ts';
import type { Sightings } from './sightings.ts';

const ALL_ADDRESSES = { first: 0n, last: 2n ** 128n - 1n } as const;

/**
 * Identifies devices from all sources. A limited scope learns only what agents have seen, as in `last_seen`, because the reports of
 * providers and the configurations of hosts concern the whole site.
 */
export class ObservedDevices implements DeviceDirectory {
  readonly #options: SightingOptions;
  readonly #sightings: Sightings;
  readonly #pins: Pins;

  constructor(options: SightingOptions, sightings: Sightings, pins: Pins) {
    this.#options = options;
    this.#sightings = sightings;
    this.#pins = pins;
  }

  at(scope: Scope, network: Network, offset: bigint): UnrecordedDevice | undefined {
    const span = { first: offset, last: offset };
    if (network.within(span)) return undefined;
    const last = this.#sightings.last(network, offset);
    const sighted = last?.resource.tags.expected === 'no' ? last : undefined;
    if (isLimited(scope)) return sighted && { mac: sighted.resource.mac };
    const { observed, hosts } = this.#options;
    const reports: UnrecordedDevice[] = [
      ...staticUsesIn(hosts, network, span).map(({ guest, mac }) => ({ name: guest.name, mac })),
      ...observed
        .addressesAt(network.ipAt(offset))
        .filter((each) => (isSighted(each) ? each === sighted : isObservedIn(this.#options, each, network)))
        .sort((a, b) => observed.lastSeen(b) - observed.lastSeen(a))
        .map(({ resource }) => ({ name: resource.hostname, mac: resource.mac })),
      ...this.#pins.at(network, offset),
    ];
    // A lease often has the name of a device that an agent has seen since. A lease for another MAC names another device.
    const mac = reports.find((each) => each.mac !== undefined)?.mac;
    const name = reports.find((each) => each.name !== undefined && (each.mac ?? mac) === mac)?.name;
    return reports.length > 0 ? { name, mac } : undefined;
  }

  *reports(scope: Scope): Iterable<UnrecordedDevice & { readonly ip: string }> {
    const { observed, hosts } = this.#options;
    for (const { resource } of observed.unexpected) yield resource;
    if (isLimited(scope)) return;
    for (const { resource } of observed.all()) {
      if (resource.kind === 'address') yield { ip: resource.ip, name: resource.hostname, mac: resource.mac };
    }
    for (const host of hosts.all.keys()) {
      for (const { resource } of observed.pins.ofHost(host)) yield resource;
      for (const { ip, guest, mac } of hosts.inventories.get(host)?.within(ALL_ADDRESSES) ?? []) {
        yield { ip, name: guest.name, mac };
      }
    }
  }
}
