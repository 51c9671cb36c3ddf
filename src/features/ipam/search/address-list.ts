import { PoolError } from '../../../base/errors.ts';
import { cidrRangeOf } from '../../../base/net/placement.ts';
import { parseRange } from '../../../base/net/range.ts';
import {
  findsRange,
  readMac,
  readPartOfAddress,
  readPartOfMac,
  type SearchTerms,
} from '../../../base/net/search-text.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Obstacles } from '../../../core/pool/network/obstacles.ts';
import { isUuid } from '../../../base/uuid.ts';
import { predicateOf } from '../../../core/allocations/list-predicate.ts';
import type { DeviceDirectory, UnrecordedDevice } from '../../../core/engine/ports/devices.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { commonTextOf, findsAllocation, searchedSpans } from '../../../core/engine/queries/allocation-search.ts';
import { mentions } from '../../../core/engine/queries/mentions.ts';
import { type Keyed, type SortedPage, type SortKey, sortList } from '../../../core/engine/queries/sorted-list.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Transactions } from '../../../core/engine/commit/transactions.ts';
import {
  type AddressRun,
  ofVmsOnly,
  type Runs,
  runsIn,
  runsMentioning,
  singlingOut,
  type TextSearch,
} from './address-runs.ts';
import { whyWithheld } from './withheld.ts';
import type { Core } from '../../../core/engine/core.ts';

/** The sort keys of the list. Its entries are runs: neighboring addresses in the same state (see address-runs.ts). */
const VALUES = {
  ip: () => 0,
  state: ({ state }) => state,
  // If the VM's ID is a UUID, sort by its host name, because users know the VM by that name.
  vm: ({ allocation }) => {
    const id = allocation?.vm_id ?? '';
    return isUuid(id) ? (allocation?.attributes.hostname ?? id) : id;
  },
  hostname: ({ allocation }, device) => allocation?.attributes.hostname ?? device?.name ?? '',
  name: ({ allocation }, device) => {
    const { hostname, description } = allocation?.attributes ?? {};
    return (
      [hostname, allocation?.vm_id, description, device?.name].find((text) => text !== undefined && text !== '') ?? ''
    );
  },
  mac: ({ allocation }, device) => {
    const mac = allocation?.attributes.mac ?? device?.mac;
    return mac === undefined ? '' : parseInt(mac.replaceAll(':', ''), 16);
  },
  host: ({ allocation }) => allocation?.attributes.host ?? '',
  age: ({ allocation, reservation }) => {
    const since = allocation?.allocated_at ?? reservation?.created_at;
    return since === undefined ? '' : -since;
  },
} as const satisfies Record<string, (run: AddressRun, device?: UnrecordedDevice) => SortKey[0]>;
type Field = keyof typeof VALUES;

interface AddressQuery extends SortedPage {
  readonly vrf?: string | undefined;
  /** A search text: an address or its beginning, a range, a CIDR, or a substring of a text field of an allocation or a reservation. */
  readonly text?: string | undefined;
  /** Replaces `text`. */
  readonly search?: SearchTerms | undefined;
  readonly state?: AddressRun['state'] | undefined;
  readonly withheld?: boolean | undefined;
  /** Whether unrecorded devices are named, searched, and sorted like allocations. */
  readonly devices?: boolean | undefined;
  readonly sort?: Field | `-${Field}` | undefined;
}

export interface ListedRun {
  readonly network: Network;
  readonly run: AddressRun;
  /** For free addresses: why no new VM gets them. */
  readonly withheld: ReturnType<typeof whyWithheld>;
  readonly device: UnrecordedDevice | undefined;
}

interface LocatedDevice extends UnrecordedDevice {
  readonly network: Network;
  readonly ip: string;
}

/** The cost of one run, in steps of a {@link TimeSlicer}. */
const RUN = 16;
/** An address in a sort key is padded to this many hexadecimal digits, so that keys can be compared as strings. */
const DIGITS = 32;

/** Lists all addresses of a network, the free ones too. The cost depends on what is in use, not on the size of the network. */
export class AddressLister {
  readonly #transactions: Transactions;
  readonly #obstacles: Obstacles;
  readonly #quotas: Core['quotas'];
  readonly #visibility: Core['visibility'];
  readonly #devices: DeviceDirectory;

  constructor({ transactions, obstacles, quotas, visibility }: Core, devices: DeviceDirectory) {
    this.#obstacles = obstacles;
    this.#quotas = quotas;
    this.#visibility = visibility;
    this.#devices = devices;
    this.#transactions = transactions;
  }

  /**
   * Lists a network's addresses as runs. In ascending order of address, a page starts reading where the previous page ended. Any other
   * order reads the whole network.
   *
   * @param text the ID, name, or CIDR of the network
   * @throws PoolError `network_not_found`, `ambiguous_vrf`; `conflict` if the network is replaced meanwhile
   */
  async *list(scope: Scope, text: string, query: AddressQuery): AsyncGenerator<Keyed<ListedRun>[]> {
    const network = await this.#transactions.resolveNetwork(scope, text, query.vrf);
    await this.#transactions.settle(network);

    const { sort = 'ip', state, after } = query;
    const valueOf = VALUES[sort.replace('-', '') as Field];
    const slicer = new TimeSlicer(scope.isAbandoned);

    const obstacles = this.#obstacles.in(network);
    const candidates = await this.#candidatesIn(network, slicer);
    const deviceAt = (at: bigint) =>
      !obstacles.isEmpty && query.devices ? this.#devices.at(scope, network, at) : undefined;
    const devices: bigint[] = [];
    const typed = query.search?.texts[0] ?? query.text;
    if (query.devices && typed !== undefined) {
      const isFound = deviceTest(typed);
      for (const at of candidates) {
        if (isFound(deviceAt(at))) devices.push(at);
        if (slicer.isDue(RUN)) await slicer.pause();
      }
    }

    const isSuspected = (at: bigint) => obstacles.findAny({ first: at, last: at }) !== undefined;
    const runsFrom = (first: bigint) =>
      ofVmsOnly(network, singlingOut(candidates, isSuspected, this.#find(scope, network, first, query, devices)));
    const quotasOf = this.#quotas.remaining(scope);
    const pool = this.#transactions.local();

    async function* slicesFrom(first: bigint): AsyncGenerator<Keyed<ListedRun>[]> {
      refuseReplaced(pool, network);
      let slice: Keyed<ListedRun>[] = [];
      for (const run of runsFrom(first)) {
        if (typeof run !== 'number' && (state ?? run.state) === run.state) {
          const id = (network.origin + run.last).toString(16).padStart(DIGITS, '0');
          const withheld = run.state === 'free' ? whyWithheld(network, run, obstacles, quotasOf) : undefined;
          const device = run.first === run.last && !run.allocation ? deviceAt(run.first) : undefined;
          if (query.withheld === undefined || query.withheld === (withheld !== undefined)) {
            slice.push({ key: [valueOf(run, device), id], entry: { network, run, withheld, device } });
          }
        }

        if (!slicer.isDue(typeof run === 'number' ? run : RUN)) continue;
        yield slice;
        slice = [];
        await slicer.pause();
        refuseReplaced(pool, network);
      }
      yield slice;
    }

    const { first } = network.assignable.space;
    if (sort === 'ip') yield* slicesFrom(after ? BigInt(`0x${after[1]}`) - network.origin + 1n : first);
    else yield* sortList(() => slicesFrom(first), sort.startsWith('-') ? 'descending' : 'ascending', query, slicer);
  }

  /** Finds unrecorded devices in all visible networks, by their address or by a part of their name or MAC. */
  async findDevices(scope: Scope, typed: string, limit: number): Promise<LocatedDevice[]> {
    const slicer = new TimeSlicer(scope.isAbandoned);
    const text = typed.trim();
    const isFound = deviceTest(text);
    const found = new Map<string, LocatedDevice>();
    for (const report of this.#devices.reports(scope)) {
      if (slicer.isDue(RUN)) await slicer.pause();
      const { ip } = report;
      if (ip !== text && !isFound(report)) continue;
      for (const network of this.#visibility.containing(scope, ip)) {
        const offset = network.offsetOf(ip);
        const device = offset === undefined ? undefined : this.#devices.at(scope, network, offset);
        if (device && (ip === text || isFound(device))) found.set(`${network.id} ${ip}`, { network, ip, ...device });
      }
      if (found.size >= limit) break;
    }
    return [...found.values()].slice(0, limit);
  }

  async #candidatesIn(network: Network, slicer: TimeSlicer): Promise<bigint[]> {
    const candidatesIn = await slicer.run(this.#obstacles.candidates());
    return [...new Set(candidatesIn(network))].sort((a, b) => Number(a - b));
  }

  /** Yields the runs that match the search of a query, starting at an offset. */
  *#find(scope: Scope, network: Network, from: bigint, query: AddressQuery, devices: readonly bigint[]): Runs {
    const { assignable } = network;
    const terms = query.search ?? termsOfText(network, query.text);
    const textSearch: TextSearch = {
      texts: terms.texts,
      isFound: (allocation) =>
        query.search
          ? findsAllocation(terms, { network, allocation })
          : terms.texts.some((text) => mentions(allocation, text)),
      predicate: predicateOf(scope, { text: commonTextOf(terms) }, this.#transactions.now()),
    };

    let next = from; // an allocation may reach from one span into the next
    for (const part of searchedSpans(terms, network, assignable.space)) {
      const { first, last } = part.isNamed ? assignable.around(part) : part;
      if (next > last) continue;
      const span = { first: first > next ? first : next, last };
      for (const run of part.isNamed ? runsIn(network, span) : runsMentioning(network, span, textSearch, devices)) {
        if (typeof run !== 'number') next = run.last + 1n;
        yield run;
      }
    }
  }
}

/** Returns a test of whether the name or the MAC of a device contains a search text. */
function deviceTest(typed: string): (device: UnrecordedDevice | undefined) => boolean {
  const text = typed.toLowerCase();
  const part = readMac(text) ?? readPartOfMac(text) ?? text;
  return ({ name = '', mac = '' } = {}) => name.toLowerCase().includes(text) || mac.includes(part);
}

/** Whether a sort key, such as one from a cursor, has the format that runs use. */
export function isKeyOfRun([, id]: SortKey): boolean {
  return id.length === DIGITS && /^[\da-f]+$/.test(id);
}

/** Reads {@link AddressQuery.text}, which has only one meaning: addresses if the network has any of them, and otherwise a text. */
function termsOfText({ cidr }: Network, text: string | undefined): SearchTerms {
  if (text === undefined) return { ranges: [cidrRangeOf(cidr)], texts: [] };

  const range = parseRange(text);
  const addresses = { ranges: range ? [range] : readPartOfAddress(text), texts: [] };
  if (findsRange(addresses, cidrRangeOf(cidr))) return addresses;
  return { ranges: [], texts: [(readMac(text) ?? readPartOfMac(text) ?? text).toLowerCase()] };
}

/**
 * Refuses a network that has been removed or replaced: it is emptied then, so all its addresses would look free.
 *
 * @throws PoolError `conflict`
 */
function refuseReplaced(pool: AddressSpace, network: Network): void {
  if (pool.find(network.id) === network) return;
  const text = `Network ${network.id} was split, merged, moved, or deleted while it was listed: repeat the request`;
  throw new PoolError('conflict', text, { network: network.id });
}
