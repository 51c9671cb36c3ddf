import type { Network } from '../../client/client.ts';
import { clipSpans, joinSpans, spanAt } from '../../base/collections/span.ts';
import { isObject } from '../../base/input/json.ts';
import { type Address, BITS, type Family, formatAddress, parseAddress } from '../../base/net/address.ts';
import { type Cidr, contains, formatCidr, lastAddress, overlaps, parseCidr } from '../../base/net/cidr.ts';
import { cidrRangeOf } from '../../base/net/placement.ts';
import { formatRange, parseRange } from '../../base/net/range.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { addressIn } from '../formats/spelling.ts';
import type { Warn } from '../../base/input/file-error.ts';
import { MAX_NETWORKS } from '../requests/batches.ts';
import {
  describePlace,
  type FileRows,
  type ImpliedNetwork,
  type NetworkOfImport,
  vrfAndCidrOf,
} from '../rows/file-rows.ts';
import { gatewayFinder, type GatewayGap, warnOfGateways } from './gateways.ts';
import type { ImportClient } from '../requests/import-run.ts';
import { suggestNetworks } from './missing-networks.ts';
import { requestedRangeOf } from './overlapping-rows.ts';
import type { Totals } from '../requests/totals.ts';
import { findUnusedAddresses, type UnusedAddress } from './unused-addresses.ts';
import { assignVlans } from '../rows/vlans.ts';

/** The networks in the service and in a file. The service is queried at most once, and only if the file needs it. */
export class KnownNetworks {
  readonly #client: ImportClient;
  readonly #rows: FileRows;
  readonly #gaps: GatewayGap[] = [];
  readonly #gatewayOf: ReturnType<typeof gatewayFinder>;
  #existing: Promise<Network[]> | undefined;
  #roles: Map<unknown, string> | undefined;

  constructor(client: ImportClient, rows: FileRows) {
    this.#client = client;
    this.#rows = rows;
    this.#gatewayOf = gatewayFinder(rows);
  }

  /** Gives each new network of a list the gateway that the file names elsewhere, and notices a listed gateway that is not the stored one. */
  async completeListed(): Promise<void> {
    const { networks } = this.#rows;
    if (networks.indexes().length === 0) return;
    const known = await this.#all();
    const existing = new Map(known.filter(({ id }) => id !== undefined).map((each) => [vrfAndCidrOf(each), each]));
    for (const network of known) {
      const { index, cidr, ranges = [] } = network;
      if (index === undefined || ranges.length > 0) continue;
      const stored = existing.get(vrfAndCidrOf(network));
      const listed = addressIn(String(network.gateway));
      if (stored && listed !== undefined && listed !== stored.gateway) this.#addGap(stored, listed);
      const gateway =
        stored || network.gateway !== undefined ? undefined : this.#gatewayOf(cidr, networks.lineOf(index));
      if (gateway === undefined) continue;
      if (this.#rows.vmGateways.has(gateway)) this.#addGap(network, gateway);
      else networks.update(index, { gateway });
    }
  }

  /** Adds the networks that the file implies, unless a known one overlaps them. */
  async addImplied(warn: Warn): Promise<void> {
    // Largest first: if implied networks are nested, the largest one contains all of their addresses. Tentative ones come last.
    const rankOf = ({ cidr, isTentative }: ImpliedNetwork) => cidr.prefixLength + (isTentative ? BITS[6] : 0);
    const implied = this.#rows.implied.sort((a, b) => rankOf(a) - rankOf(b));
    if (implied.length === 0) return;

    const known = await this.#all();
    const limit = this.#rows.allocations.indexes().length > 0 ? known.length + MAX_NETWORKS : Infinity;
    for (const network of implied) {
      if (known.length > limit) return; // the file will be refused anyway, and comparing all pairs would be slow
      const { cidr, vrf, line } = network;
      let { gateway } = network;
      const other = known.find(
        (each) =>
          overlaps(each.cidr, cidr) &&
          (each.vrf === (vrf ?? DEFAULT_VRF) || (vrf === undefined && hasAddressIn(each, cidr))),
      );

      const text = formatCidr(cidr);
      if (other && other.cidr.prefixLength !== cidr.prefixLength && !network.isTentative) {
        warn(`The file's network ${text} is not added, because it overlaps ${formatCidr(other.cidr)}`);
      } else if (other && gateway !== undefined && other.gateway !== gateway) {
        this.#addGap(other, gateway);
      }
      if (other) continue;

      gateway ??= this.#gatewayOf(cidr, line);
      // A gateway cannot be allocated, so the user has to choose between the gateway and the row of a router that is a VM.
      const isSet = gateway !== undefined && !this.#rows.vmGateways.has(gateway);
      const added = { ...network, gateway: isSet ? gateway : undefined };
      this.#rows.addNetwork(added);
      known.push({ cidr, vrf: vrf ?? DEFAULT_VRF, gateway: added.gateway });
      if (!isSet && gateway !== undefined) this.#gaps.push({ cidr, vrf, gateway });
    }
  }

  /**
   * If a cell lists several addresses, makes the first one that lies in a known network the main address. The others may be internal to the
   * guest, such as Docker's.
   */
  async preferKnown(): Promise<void> {
    const { allocations, withAddressList, seconds } = this.#rows;
    if (withAddressList.size === 0) return;
    const isInNetwork = await this.#membership();
    /** The rows whose main address is in no known network, keyed by line and address family. */
    const outside = new Map<string, { index: number; row: Readonly<Record<string, unknown>> }>();
    for (const { index, line, row } of allocations.objects()) {
      const address = withAddressList.has(line) && parseAddress(String(row.ip));
      if (!address) continue;
      const key = `${line} ${address.family}`;
      const isKnown = isInNetwork(address);
      if (!isKnown && !seconds.has(index)) outside.set(key, { index, row });
      const main = isKnown ? outside.get(key) : undefined;
      if (!main) continue;
      allocations.replace(main.index, { ...main.row, ip: row.ip, mac: row.mac ?? main.row.mac });
      allocations.replace(index, { ...row, ip: main.row.ip, mac: undefined });
      outside.delete(key);
    }
  }

  /** Gives each new network the VLAN of its rows. */
  async assignVlans(warn: Warn): Promise<void> {
    if (this.#rows.vlans.has(0)) assignVlans(this.#rows, await this.#all(), warn);
  }

  /**
   * Warns about each new network without a gateway, and about each gateway in the file that is not the gateway of the network around it,
   * and so could be allocated. Call it after the rows have been checked, because the advice depends on the rows that remain.
   */
  async checkGateways(checked: Totals, warn: Warn): Promise<void> {
    const known = this.#rows.gateways.size + this.#rows.networks.indexes().length === 0 ? [] : await this.#all();
    for (const gateway of this.#rows.gateways) {
      const address = parseAddress(gateway);
      const around = known.filter(({ cidr }) => address && contains(cidr, address));
      if (around[0] && around.every((each) => each.gateway !== gateway)) this.#addGap(around[0], gateway);
    }

    if (this.#rows.wholeText) this.#addMissingGateways(known, checked);
    warnOfGateways(this.#rows, this.#gaps, checked, warn);
  }

  /** Adds a gap for each new network that has no gateway, unless its row says `none` or the network has a gap already. */
  #addMissingGateways(known: readonly NetworkOfImport[], { refused }: Totals): void {
    const settled = new Set([...known.filter(({ id }) => id !== undefined), ...this.#gaps].map(vrfAndCidrOf));
    const refusedLines = new Set(refused.filter(({ list }) => list === 'networks').map(({ line }) => line));
    for (const network of known) {
      const { index, gateway } = network;
      if (index === undefined || gateway !== undefined || settled.has(vrfAndCidrOf(network))) continue;
      if (!refusedLines.has(this.#rows.networks.lineOf(index))) this.#addGap(network);
    }
  }

  #addGap({ cidr, vrf }: NetworkOfImport, gateway?: string): void {
    this.#gaps.push({ cidr, vrf: String(vrf), gateway });
  }

  /** Finds the addresses that the file shows, but that no row imports. Call it after the rows have been checked. */
  async findUnusedAddresses(): Promise<UnusedAddress[]> {
    if (!this.#rows.wholeText && this.#rows.mentions.length + this.#rows.inUse.length === 0) return [];
    return findUnusedAddresses(this.#rows, await this.#all());
  }

  /**
   * Leaves out ranges that merely describe a network, because as allocations they would leave it without a free address. Warns about
   * other ranges that cover most of a network. Two kinds are reserved instead: a band around other rows, and a DHCP range that
   * leaves so little that the user must decide.
   */
  async checkBareRanges(warn: Warn): Promise<void> {
    const rows = this.#rows;
    if (rows.bareRanges.size === 0) return;

    const known = new Set((await this.#all()).map(({ cidr }) => formatCidr(cidr)));
    const devices = joinSpans(
      rows.allocations.flatMap(({ row }) => (row.end_ip ? [] : (parseRange(String(row.ip)) ?? []))),
    );

    for (const { index, line, row } of rows.allocations.objects()) {
      const bare = rows.bareRanges.get(line);
      const range = bare && requestedRangeOf(row);
      if (!range) continue;

      // A range that takes most of a network crosses its middle, so that network is the smallest prefix around the range.
      const { family, first, last } = range;
      const bits = (first ^ last).toString(2).length;
      const size = 1n << BigInt(bits);
      const network = `${formatAddress(family, first - (first % size))}/${BITS[family] - bits}`;
      const others = size - (last - first + 1n);
      // In a tiny network, a range of two addresses is more likely to be really in use.
      const isMost = known.has(network) && size >= 8n && 2n * others < size;
      // The three addresses outside the range may be the network address, the broadcast address, and the gateway.
      const share = `${others <= 3n ? 'the whole' : 'most of the'} network ${network}`;
      const [device] = clipSpans(devices, first, last);

      if (isMost && others <= 3n && !bare.isInUse) {
        const remedy = 'if all of its addresses are in use, give the row the status "reserved"';
        rows.leaveOut('allocations', index, `the range ${formatRange(range)} would take ${share}: ${remedy}`);
      } else if (device ?? (isMost && bare.isDynamic && others < 13n)) {
        rows.noteInUse(line, range);
        rows.allocations.remove(index);
      } else if (isMost) {
        warn(`The range in ${describePlace(rows.placeOf(line))} counts as in use, and takes ${share}`);
      }
    }
  }

  /** Records suggested networks for the addresses that are in no known network. */
  async suggestMissing(): Promise<void> {
    const rows = this.#rows;
    if (rows.outsideNetworks.size === 0) return;
    rows.suggestedNetworks = suggestNetworks(
      rows,
      (await this.#all()).map(({ cidr }) => cidr),
    );
  }

  /** Describes an address if it is the network address, broadcast address, or gateway of a known network. @param ip in canonical form */
  async roleOf(ip: string): Promise<string | undefined> {
    this.#roles ??= new Map(
      (await this.#all()).flatMap(({ cidr, gateway }) => [
        [formatAddress(cidr.family, cidr.base), `network address of ${formatCidr(cidr)}`],
        [formatAddress(cidr.family, lastAddress(cidr)), `broadcast address of ${formatCidr(cidr)}`],
        [gateway, `gateway of ${formatCidr(cidr)}`],
      ]),
    );
    return this.#roles.get(ip);
  }

  /** Returns a function that finds the networks that a row may be in, by its address and by the network and VRF that it names. */
  async finder(): Promise<(row: Readonly<Record<string, unknown>>, ip: string | undefined) => NetworkOfImport[]> {
    const known = await this.#all();
    return (row, ip) => {
      const address = parseAddress(ip ?? '');
      const around = known.filter(({ cidr, vrf }) => (row.vrf ?? vrf) === vrf && (!address || contains(cidr, address)));
      const text = row.network ?? row.network_id ?? row.cidr;
      if (text === undefined || (address && around.length === 1)) return around;
      return around.filter(({ id, name, cidr }) => [id, name, formatCidr(cidr)].includes(text));
    };
  }

  /** Returns a test of whether any known network contains an address. */
  async #membership(): Promise<(address: Address) => boolean> {
    const known = (await this.#all()).map(({ cidr }) => cidrRangeOf(cidr));
    const spansOf = (wanted: Family) => joinSpans(known.filter(({ family }) => family === wanted));
    const spans = { 4: spansOf(4), 6: spansOf(6) };
    return ({ family, value }) => spanAt(spans[family], value) !== undefined;
  }

  async #all(): Promise<NetworkOfImport[]> {
    const { networks } = this.#rows;
    const existing = await (this.#existing ??= this.#client.networks.list());
    const all: { row: unknown; origin: Pick<NetworkOfImport, 'id' | 'index'> }[] = [
      ...existing.map((row) => ({ row, origin: { id: row.id } })),
      ...networks.indexes().map((index) => ({ row: networks.at(index), origin: { index } })),
    ];
    return all.flatMap(({ row, origin }) => {
      if (!isObject(row) || row.kind === 'container' || typeof row.cidr !== 'string') return [];
      const cidr = parseCidr(row.cidr);
      const texts: readonly unknown[] = row.point_to_point && Array.isArray(row.ranges) ? row.ranges : [];
      const ranges = texts.flatMap((text) => parseRange(String(text)) ?? []);
      const { name, gateway, vlan } = row;
      return cidr ? { ...origin, name, cidr, vrf: row.vrf ?? DEFAULT_VRF, gateway, vlan, ranges } : [];
    });
  }
}

function hasAddressIn({ ranges = [] }: NetworkOfImport, cidr: Cidr): boolean {
  return ranges.length === 0 || ranges.some(({ first, last }) => first <= lastAddress(cidr) && last >= cidr.base);
}
