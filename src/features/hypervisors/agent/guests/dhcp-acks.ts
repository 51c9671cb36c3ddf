// Notes which DHCP server has given which address to a guest. A guest's exchange with another server bypasses dnsmasq, so it can be seen
// only on the bridge.
import type { GuestAddress } from '../../../../api/schemas/guests.ts';
import { formatAddress } from '../../../../base/net/address.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../../base/time-units.ts';
import type { Nft } from '../../../../base/linux/nft.ts';
import { CHADDR, TYPES, YIADDR } from '../shared-dhcp/fields.ts';

export const ACK_TABLE = 'bridge ippool_leases';
/** How long an acknowledgement is kept, in milliseconds. Guests usually renew their leases sooner. */
const LIFETIME_MS = 7 * DAY_MS;
/** How often the table is read while no guest is about to get a lease; milliseconds. */
const IDLE_MS = 30_000;

const ACK = '0x350105';
const KEY = `${CHADDR} . ${YIADDR} . ip saddr`;

/**
 * The table's declaration. The table drops no packets, and its chain runs after the chains that do. Declaring it again keeps the content of
 * the set. Answers to DHCPINFORM are skipped, because they have no address.
 */
const DECLARATION = `add table ${ACK_TABLE}
flush table ${ACK_TABLE}
table ${ACK_TABLE} {
  set acks { typeof ${KEY}; flags dynamic; timeout ${LIFETIME_MS / 1000}s; size 16384; }
  chain reply {
    ${TYPES.map((type) => `${type} ${ACK} update @acks { ${KEY} }`).join('\n')}
  }
  chain replies {
    type filter hook postrouting priority 300
    vlan id != 0 accept
    meta protocol ip udp sport 67 udp dport 68 ip frag-off & 0x1fff == 0 ${YIADDR} != 0 goto reply
  }
}`;

const UNIT_MS: Readonly<Record<string, number>> = { d: DAY_MS, h: HOUR_MS, m: MINUTE_MS, s: 1000, ms: 1 };

type OtherLease = NonNullable<GuestAddress['other_lease']>;

/** A DHCPACK that has passed a bridge of this host. */
export interface Ack extends OtherLease {
  /** Whether this host has sent it. */
  readonly isOwn: boolean;
  /** Milliseconds since 1970. */
  readonly at: number;
}

/** Reads the DHCP acknowledgements that nftables has recorded. They are stored in the kernel, so they outlast a restart of the agent. */
export class DhcpAcks {
  readonly #nft: Nft;
  readonly #ownAddresses: () => readonly string[];
  #byMac: ReadonlyMap<string, readonly Ack[]> = new Map();
  #readAt = -Infinity;

  constructor(nft: Nft, ownAddresses: () => readonly string[]) {
    this.#nft = nft;
    this.#ownAddresses = ownAddresses;
  }

  /** Returns the acknowledgements for a MAC, the latest first. */
  of(mac: string): readonly Ack[] {
    return this.#byMac.get(mac) ?? [];
  }

  /**
   * Reads the table, and creates it if it is missing. It never throws: the parts that depend on nft report its failure.
   *
   * @param now milliseconds since 1970
   * @param isUrgent if false, the call does nothing within {@link IDLE_MS} of the last read
   */
  async refresh(now: number, isUrgent: boolean): Promise<void> {
    if (!isUrgent && Math.abs(now - this.#readAt) < IDLE_MS) return;
    this.#readAt = now;
    const listing = await this.#nft(`list table ${ACK_TABLE}`).catch(() => '');
    if (!listing.includes('goto reply')) await this.#nft(DECLARATION).catch(() => undefined);
    this.#byMac = parseAcks(listing, this.#ownAddresses(), now);
  }
}

/** Parses nft's listing of the set, whose elements look like `0x525400000001 . 0xa010061 . 10.1.0.1 expires 6d23h59m59s728ms`. */
function parseAcks(listing: string, own: readonly string[], now: number): Map<string, Ack[]> {
  const byMac = new Map<string, Ack[]>();
  for (const [, hex = '', ip = '', server = '', left = ''] of listing.matchAll(
    /0x(\w+) \. (0x\w+) \. ([\d.]+) .*?expires (\w+)/g,
  )) {
    const mac = hex.padStart(12, '0').replace(/..\B/g, '$&:');
    const parts = Array.from(
      left.matchAll(/(\d+)(ms|\D)/g),
      ([, count, unit = '']) => Number(count) * (UNIT_MS[unit] ?? 0),
    );
    const at = now - LIFETIME_MS + parts.reduce((sum, part) => sum + part, 0);
    const ack = { server, ip: formatAddress(4, BigInt(ip)), isOwn: own.includes(server), at };
    byMac.set(
      mac,
      [...(byMac.get(mac) ?? []), ack].sort((a, b) => b.at - a.at),
    );
  }
  return byMac;
}

/**
 * Returns a NIC's latest lease if it came from another server. Earlier acknowledgements prove nothing, because a guest whose lease was
 * refused asks again.
 *
 * @param acks the NIC's acknowledgements, the latest first
 * @param ip the address that the NIC should have
 * @param since when its guest started or arrived here, in milliseconds since 1970
 */
export function otherLeaseOf(acks: readonly Ack[], ip: string, since: number): OtherLease | undefined {
  // Skip this host's acknowledgements of other addresses, because they may be for a guest with the same MAC on another bridge.
  const last = acks.find((ack) => !ack.isOwn || ack.ip === ip);
  return last && !last.isOwn && last.at >= since ? { server: last.server, ip: last.ip } : undefined;
}
