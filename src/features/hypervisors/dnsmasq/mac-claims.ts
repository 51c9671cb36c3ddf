import { abbreviateNames } from '../../../base/abbreviate.ts';
import { type Family, parseAddress } from '../../../base/net/address.ts';
import { formatCidr } from '../../../base/net/cidr.ts';
import { type DnsmasqEntry, type DnsmasqSubnet, routedGatewayOf } from './entry.ts';
import { devicesIn, type OwnAddress } from '../../../base/linux/own-addresses.ts';

/** The maximum number of addresses that a message lists, because the message must fit into an HTTP header. */
const MAX_LISTED = 3;

/** The facts about the host that decide which address is served when a MAC has several of one family. They are looked up on demand. */
export interface MacSurroundings {
  ownAddresses(): readonly OwnAddress[];
  /** Resolves with a function that tells when the lease of an entry ends, in seconds since 1970, or 0 if it has none. */
  leaseEnds(): Promise<(entry: DnsmasqEntry) => number>;
}

/** A MAC that dnsmasq cannot serve properly. */
export interface MacConflict {
  /** The CIDRs of its subnets. */
  readonly cidrs: readonly string[];
  /** The addresses whose guests would get a different address from DHCP, or no address at all. */
  readonly displaced: readonly string[];
  /** The cause and the remedy. */
  readonly text: string;
  /** The end of `text` that is the remedy. */
  readonly remedy: string;
}

interface Claim extends DnsmasqEntry {
  /** The interfaces on which dnsmasq can offer the address. */
  readonly devices: readonly string[];
}

/** The outcome for a MAC with several addresses of one family. */
interface Contest {
  /** The interfaces of the MAC's addresses at the time of the decision, as JSON. It is undefined if the addresses have changed since. */
  readonly devices?: string;
  readonly conflicts: readonly MacConflict[];
}

/**
 * Gives a MAC one DHCP line of each family on each bridge.
 *
 * dnsmasq answers with the first line that has the client's MAC and an address in a subnet of the bridge (`find_config` in its source),
 * and each reload may change the order of the lines. So the address that is being served keeps its line for as long as it exists, and
 * the others get none. That address is read back from the files, so the choice survives a restart. The exception is an address
 * whose gateway a user has chosen, which replaces the others of its VM.
 */
export class MacClaims {
  readonly #byAddress = new Map<string, DnsmasqEntry>();
  /** The entries, keyed by MAC and address family. `#contests` has the same keys. */
  readonly #byMac = new Map<string, readonly DnsmasqEntry[]>();
  readonly #contests = new Map<string, Contest>();
  readonly #refused = new Set<string>();

  /** The addresses that have a claim. */
  get addresses(): Iterable<string> {
    return this.#byAddress.keys();
  }

  get conflicts(): MacConflict[] {
    return [...this.#contests.values()].flatMap(({ conflicts }) => conflicts);
  }

  /** Returns the entry of an address if the address gets a DHCP line. */
  servedAt(ip: string): DnsmasqEntry | undefined {
    return this.#refused.has(ip) ? undefined : this.#byAddress.get(ip);
  }

  entriesOf(mac: string, family: Family): readonly DnsmasqEntry[] {
    return this.#byMac.get(`${mac} ${family}`) ?? [];
  }

  set(ip: string, entry: DnsmasqEntry | undefined): void {
    const former = this.#byAddress.get(ip);
    this.#byAddress.delete(ip);
    this.#refused.delete(ip);
    if (former) this.#regroup(keyOf(former), (all) => all.filter((each) => each !== former));
    if (entry?.mac === undefined) return;
    this.#byAddress.set(ip, entry);
    this.#regroup(keyOf(entry), (all) => all.concat(entry));
  }

  /**
   * Decides which addresses are served for each MAC whose addresses or bridges have changed.
   *
   * @param hasLine whether the files currently give an entry's address to its MAC
   * @returns the addresses whose lines may have to change
   */
  async settle(hasLine: (entry: DnsmasqEntry) => boolean, surroundings: MacSurroundings): Promise<string[]> {
    if (this.#contests.size === 0) return [];

    const own = surroundings.ownAddresses();
    const affected: string[] = [];
    let leaseEndOf: ((entry: DnsmasqEntry) => number) | undefined;
    for (const [key, contest] of this.#contests) {
      const entries = this.#byMac.get(key) ?? [];
      const claims = entries.map((entry) => ({ ...entry, devices: devicesOf(entry.subnet, own) }));
      const devices = JSON.stringify(claims.map((claim) => claim.devices));
      if (devices === contest.devices) continue;

      // If the files have several lines or none, only a lease shows which address a running guest has.
      if (claims.length > 1 && claims.filter(hasLine).length !== 1) leaseEndOf ??= await surroundings.leaseEnds();
      const byLease = (a: DnsmasqEntry, b: DnsmasqEntry) => (leaseEndOf ? leaseEndOf(b) - leaseEndOf(a) : 0);
      claims.sort((a, b) => Number(hasLine(b)) - Number(hasLine(a)) || byLease(a, b) || byRank(a, b));
      const chosen = claims.findIndex(({ vm, defaultRoute }) => vm === claims[0]?.vm && defaultRoute === 'chosen');
      if (chosen > 0) claims.unshift(...claims.splice(chosen, 1));

      const served: Claim[] = [];
      for (const claim of claims) {
        // dnsmasq cannot offer an address whose subnet is on no bridge, so it gets no DHCP line while the MAC has another served address.
        const isRefused = served.some((other) => claim.devices.length === 0 || sharesBridge(claim, other));
        if (isRefused) this.#refused.add(claim.ip);
        else this.#refused.delete(claim.ip);
        if (!isRefused) served.push(claim);
        affected.push(claim.ip);
      }

      if (claims.length > 1) this.#contests.set(key, { devices, conflicts: conflictsOf(claims, served) });
      else this.#contests.delete(key);
    }
    return affected;
  }

  #regroup(key: string, change: (all: readonly DnsmasqEntry[]) => readonly DnsmasqEntry[]): void {
    const all = change(this.#byMac.get(key) ?? []);
    if (all.length === 0) this.#byMac.delete(key);
    else this.#byMac.set(key, all);
    const contest = this.#contests.get(key);
    if (contest || all.length > 1) this.#contests.set(key, { conflicts: contest?.conflicts ?? [] });
  }
}

/** If this host is the gateway of a routed subnet, dnsmasq offers its addresses on all interfaces (`complete_context`). */
function devicesOf(subnet: DnsmasqSubnet, own: readonly OwnAddress[]): string[] {
  const gateway = routedGatewayOf(subnet);
  if (!own.some(({ ip }) => ip === gateway)) return devicesIn(subnet.cidr, own);
  return [...new Set(own.flatMap(({ devices }) => devices))].sort();
}

/** Orders a MAC's addresses when it is not known which one its guest uses. Every host must compute the same order. */
function byRank(a: DnsmasqEntry, b: DnsmasqEntry): number {
  const valueOf = (ip: string) => parseAddress(ip)?.value ?? 0n;
  return (a.rank ?? 0) - (b.rank ?? 0) || Number(valueOf(a.ip) - valueOf(b.ip));
}

function conflictsOf(claims: readonly Claim[], served: readonly Claim[]): MacConflict[] {
  const conflicts = served.flatMap((winner) => {
    const others = claims.filter((claim) => claim.vm !== winner.vm && sharesBridge(claim, winner));
    if (others.length === 0) return [];
    const cause =
      `VMs on one bridge share the MAC ${winner.mac ?? ''}: ${listOf([winner, ...others])}. ` +
      `DHCP gives ${winner.ip} to all of them`;
    return [conflictOf([winner, ...others], others, cause, 'Give each VM its own MAC')];
  });
  // dnsmasq finds an IPv4 lease by the MAC alone (`lease_find_by_client`), and an IPv6 lease by its address too.
  const rivals = served.filter(({ devices, subnet }) => devices.length > 0 && subnet.cidr.family === 4);
  if (rivals.length < 2) return conflicts;
  const cause =
    `The MAC ${rivals[0]?.mac ?? ''} is on several bridges of one dnsmasq: ${listOf(rivals)}. ` +
    'dnsmasq keeps one lease for a MAC, so it refuses their renewals';
  return [...conflicts, conflictOf(rivals, [], cause, 'Give each NIC its own MAC, or each bridge its own dnsmasq')];
}

function conflictOf(claims: readonly Claim[], displaced: readonly Claim[], cause: string, remedy: string): MacConflict {
  const cidrs = claims.map(({ subnet }) => formatCidr(subnet.cidr));
  return { cidrs, displaced: displaced.map(({ ip }) => ip), text: `${cause}. ${remedy}`, remedy };
}

function sharesBridge(a: Claim, b: Claim): boolean {
  return a.subnet.cidr.base === b.subnet.cidr.base || a.devices.some((device) => b.devices.includes(device));
}

/** Lists addresses for a message. The order does not depend on the leases, so that the text of a conflict stays the same. */
function listOf(claims: readonly Claim[]): string {
  const texts = claims.map(
    ({ ip, vm, devices: [device] }) => `${ip}${vm ? ` of ${vm}` : ''}${device ? ` on ${device}` : ''}`,
  );
  return abbreviateNames(texts.sort(), MAX_LISTED);
}

function keyOf({ mac = '', subnet }: DnsmasqEntry): string {
  return `${mac} ${subnet.cidr.family}`;
}
