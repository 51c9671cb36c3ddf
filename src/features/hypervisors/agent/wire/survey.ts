import type { Guest, Seen } from '../../../../api/schemas/sightings.ts';
import { isIn } from '../../dnsmasq/datagrams.ts';
import { type OwnAddress, readOwnAddresses } from '../../../../base/linux/own-addresses.ts';
import { type Cidr, parseCidr } from '../../../../base/net/cidr.ts';
import type { Segment } from '../segment.ts';
import { SYSTEM_IPROUTE } from '../../../../base/linux/iproute.ts';
import { readGuestPorts, readHostInterfaces } from '../../../../base/linux/links.ts';
import { readNeighbors } from '../../../../base/linux/neighbors.ts';
import { attachmentTo } from './probe.ts';

export type ObservedSegment = Pick<Segment, 'binding' | 'vrf' | 'networks' | 'leases'>;

/** A sighting of any age. The age of a lease is infinite until the lease is seen being granted or renewed. */
export interface WireEvidence extends Seen {
  /** Whether the kernel considers the entry reachable, in which case a probe would not make it send a request. */
  readonly isTrusted?: boolean;
}

/** A served network to which this host is attached. */
interface Attachment {
  readonly vrf: string;
  readonly cidr: Cidr;
  readonly from: OwnAddress;
}

/** What this host knows about its segments at one moment. */
export interface Survey {
  readonly evidence: readonly WireEvidence[];
  readonly guests: readonly Guest[];
  readonly attachments: readonly Attachment[];
}

/** Reads the neighbor table, the leases, the host's own addresses, and the ports of its guests. It sends no packet. */
export class Surveyor {
  readonly #segments: readonly ObservedSegment[];
  /**
   * The expiry of each lease by VRF and address, with the earliest time at which it may have been renewed: that of the last survey before
   * the expiry changed.
   */
  readonly #renewals = new Map<string, { readonly expiry: string; readonly after: number }>();
  #surveyedAt = -Infinity;

  constructor(segments: readonly ObservedSegment[]) {
    this.#segments = segments;
  }

  /** @param now milliseconds since any fixed time @throws Error if iproute2 fails */
  async take(now: number): Promise<Survey> {
    const links = await readHostInterfaces(SYSTEM_IPROUTE);
    const ports = await readGuestPorts(SYSTEM_IPROUTE, links);
    const neighbors = await readNeighbors();
    const own = readOwnAddresses();

    const evidence: WireEvidence[] = [];
    const guests: Guest[] = [];
    const attachments: Attachment[] = [];
    for (const segment of this.#segments) {
      const { vrf, binding, networks } = segment;
      const bridges = new Set([binding.bridge]);
      for (const cidr of networks.flatMap((network) => parseCidr(network.cidr) ?? [])) {
        const from = attachmentTo(cidr, own, binding.bridge) ?? attachmentTo(cidr, own);
        if (!from) continue;
        attachments.push({ vrf, cidr, from });
        for (const device of from.devices) bridges.add(device);

        for (const { ip, mac, device, age, state } of neighbors) {
          if (mac === undefined || !from.devices.includes(device) || !isIn(cidr, ip)) continue;
          evidence.push({ vrf, ip, mac, source: 'neighbor', age, isTrusted: state === 'REACHABLE' });
        }
        for (const { ip, devices } of own.filter((address) => isIn(cidr, address.ip))) {
          const mac = links.find(({ name }) => devices.includes(name) && from.devices.includes(name))?.mac;
          if (mac !== undefined) evidence.push({ vrf, ip, mac, source: 'interface', age: 0 });
        }
      }

      for (const { ip, mac, expiry } of segment.leases()) {
        evidence.push({ vrf, ip, mac, source: 'lease', age: this.#ageOfLease(`${vrf} ${ip}`, expiry, now) });
      }
      for (const { mac, bridge } of ports) if (bridges.has(bridge)) guests.push({ vrf, mac });
    }

    this.#surveyedAt = now;
    return { evidence, guests, attachments };
  }

  /** Returns the seconds since a lease was last renewed. A lease outlives its guest, so only a renewal shows that the guest is there. */
  #ageOfLease(key: string, expiry: string, now: number): number {
    const known = this.#renewals.get(key);
    const after = known?.expiry === expiry ? known.after : this.#surveyedAt;
    this.#renewals.set(key, { expiry, after });
    return Math.ceil((now - after) / 1000);
  }
}
