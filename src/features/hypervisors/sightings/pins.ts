// Stores and reads the addresses that hypervisors have pinned; see features/observed/pins.ts.
import { LAPSE_MS } from '../../observed/agents.ts';
import { type PinIndex, pinnedAddress, type StoredPin } from '../../observed/pins.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Pin, Pins } from '../../../core/pool/network/pins.ts';
import { type Edit, forget } from './edits.ts';
import type { SightingOptions } from './options.ts';

/** The most pins that count in one report. Further ones are ignored, because a refused report would keep the host's VMs from starting. */
const MAX_HOST_PINS = 16_384;

/** All pins of one dnsmasq, and the networks that it serves. */
export interface ReportedPins {
  readonly networks: readonly Network[];
  readonly addresses: readonly { readonly ip: string; readonly mac: string | undefined }[];
}

/** Returns the edits that replace a host's pins in the reported networks. @param now milliseconds since 1970 */
export function pinEditsOf(index: PinIndex, host: string, reports: readonly ReportedPins[], now: number): Edit[] {
  const edits = new Map<string, Edit>();
  let room = MAX_HOST_PINS;
  for (const { networks, addresses } of reports) {
    const counted = addresses.slice(0, room);
    room -= counted.length;
    for (const { ip, mac } of counted) {
      const vrf = networks.find((network) => network.offsetOf(ip) !== undefined)?.vrf;
      const resource = pinnedAddress(host, ip, mac);
      if (vrf !== undefined) edits.set(`${vrf} ${resource.id}`, { type: 'resources_observed', vrf, resource });
    }
  }
  const reported = [...new Set(reports.flatMap(({ networks }) => networks))];
  for (const pin of index.ofHost(host)) {
    if (reported.every((network) => offsetIn(network, pin) === undefined)) continue;
    const { region: vrf, resource, seen_at } = pin;
    const key = `${vrf} ${resource.id}`;
    if (!edits.has(key)) edits.set(key, forget(pin));
    else if (now - seen_at < LAPSE_MS / 4) edits.delete(key);
    else edits.set(key, { type: 'resources_seen', vrf, resource });
  }
  return [...edits.values()];
}

/** Returns the pins that count: those of the living hosts that serve a network. */
export function observedPins({ observed, hosts }: SightingOptions): Pins {
  const within = (network: Network, stored: readonly StoredPin[]) =>
    stored.flatMap((pin): Pin[] => {
      const { ip, mac, tags } = pin.resource;
      const offset = offsetIn(network, pin);
      const host = hosts.all.get(tags.host);
      const isServed = host && !host.death && host.report.networks.includes(network.id);
      return offset !== undefined && isServed ? [{ offset, ip, mac, host: tags.host }] : [];
    });
  return {
    at: (network, offset) => (observed.pins.isEmpty ? [] : within(network, observed.pins.at(network.ipAt(offset)))),
    of: (network, mac) => within(network, observed.pins.ofMac(mac)).sort((a, b) => Number(a.offset - b.offset)),
  };
}

function offsetIn(network: Network, { region, resource }: StoredPin): bigint | undefined {
  return region === network.vrf ? network.offsetOf(resource.ip) : undefined;
}
