import type { Location, Resource, ResourceKind } from '../../../observed/resource.ts';
import { MINUTE_MS } from '../../../../base/time-units.ts';
import { ProviderError, type ProviderFailure } from '../../../../base/provider-error.ts';
import type { ListingPage, ProviderAccount } from '../provider.ts';
import { ControlPlane } from './control-plane.ts';

/** The faults to inject into a fake site. Each may be changed at any time. */
export interface Faults {
  /** Every n-th request is throttled. */
  throttleEvery?: number;
  /** Called for each request, which waits for the result. Returning a failure makes the request fail. */
  intercept?: (request: FakeRequest) => ProviderFailure | undefined | Promise<ProviderFailure | undefined>;
  /** Makes pages cycle through empty, full, and half full. Each page that is not empty also repeats the last resource before it. */
  hasRaggedPages?: boolean;
  /** The IDs of resources on a host that is down. Listings omit them, and report that they are partial. */
  unreadable?: readonly string[];
  /** Makes every listing report that it is only a sample. */
  isSample?: boolean;
  /** Simulates eventual consistency: a change stays invisible for this many listings of its kind and location. */
  lag?: number;
  /** How far the site's clock is ahead, in milliseconds. */
  skewMs?: number;
}

export interface FakeRequest extends Partial<Location> {
  readonly operation: string;
  /** When the request was signed, in milliseconds since 1970. */
  readonly time: number;
  /** The ID after which the listing continues. */
  readonly after?: string | undefined;
}

/** The resources of one kind in one location. */
interface Shelf {
  readonly resources: Map<string, Resource>;
  /** The changes that listings do not show yet. A change without a resource is a removal. */
  changes: { readonly id: string; readonly resource: Resource | undefined; lag: number }[];
}

/** As in AWS, a request is refused if its signing time differs from the site's clock by more than this, in milliseconds. */
const MAX_SKEW_MS = 5 * MINUTE_MS;

/** A fake cloud in RAM, with the faults of real ones. It is for tests, and for trying discovery without a cloud. */
export class FakeSite {
  faults: Faults = {};
  pageSize = 100;
  accounts: ProviderAccount[] = [];
  /** The number of requests received. */
  requests = 0;
  readonly control: ControlPlane = new ControlPlane(this);
  readonly #now: () => number;
  readonly #initial: (location: Location) => readonly Resource[];
  readonly #shelves = new Map<string, Shelf>();
  readonly #changed = new Set<string>();
  #wake: (() => void) | undefined;

  /** @param initial returns a location's resources until they are first changed; it is called for each request, which saves memory */
  constructor(now: () => number, initial: (location: Location) => readonly Resource[] = () => []) {
    this.#now = now;
    this.#initial = initial;
  }

  /** Creates or replaces resources, and their account and region. A subnet without CIDRs is half created. */
  put(location: Location, ...resources: readonly Resource[]): void {
    const { account: key, region } = location;
    const account = this.accounts.find((each) => each.key === key) ?? { key, regions: [] };
    if (!account.regions.includes(region)) {
      const others = this.accounts.filter((each) => each !== account);
      this.accounts = [...others, { ...account, regions: [...account.regions, region] }];
    }
    for (const resource of resources) this.#change(location, resource.kind, resource.id, resource);
  }

  remove(location: Location, kind: ResourceKind, id: string): void {
    this.#change(location, kind, id, undefined);
  }

  /** Returns the resources that actually exist, including changes that listings do not show yet. */
  current<K extends ResourceKind>(location: Location, kind: K): Extract<Resource, { kind: K }>[] {
    const { resources, changes } = this.#shelfOf(location, kind);
    const shelf = { resources: new Map(resources), changes: changes.map((change) => ({ ...change, lag: 0 })) };
    settle(shelf);
    return [...shelf.resources.values()] as Extract<Resource, { kind: K }>[];
  }

  /** The site's clock; milliseconds since 1970. */
  time(): number {
    return this.#now() + (this.faults.skewMs ?? 0);
  }

  /** Counts a request and applies the configured faults to it. @throws ProviderError if a fault makes it fail */
  async receive(request: FakeRequest): Promise<void> {
    const { throttleEvery, intercept } = this.faults;
    this.control.deliver();
    if (++this.requests % (throttleEvery ?? Infinity) === 0) throw new ProviderError('throttled', 'Rate exceeded');
    if (Math.abs(request.time - this.time()) > MAX_SKEW_MS) throw new ProviderError('transient', 'Request has expired');
    const failure = await intercept?.(request);
    if (failure) throw new ProviderError(failure, `${request.operation} is ${failure}`);
  }

  /**
   * Returns the page that follows the ID `after`, or the first page. Its checkpoint is the ID after which the next page begins.
   *
   * @param number the number of the page, from 0
   * @throws ProviderError `gone` if there is no such account or region
   */
  page(location: Location, kind: ResourceKind, number: number, after = ''): ListingPage {
    if (!this.accounts.some(({ key, regions }) => key === location.account && regions.includes(location.region))) {
      throw new ProviderError('gone', `${location.account} has no region "${location.region}"`);
    }
    const { hasRaggedPages, unreadable = [] } = this.faults;
    const shelf = this.#shelfOf(location, kind);
    if (number === 0) settle(shelf);
    const all = [...shelf.resources.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
    const readable = all.filter(({ id }) => !unreadable.includes(id));
    const rest = readable.filter(({ id }) => id > after);
    const size = Math.ceil(this.pageSize * (hasRaggedPages ? ([0, 1, 0.5][number % 3] ?? 1) : 1));
    const resources = rest.slice(0, size);
    const repeated = hasRaggedPages && size > 0 ? readable.filter(({ id }) => id === after) : [];
    return {
      resources: [...repeated, ...resources],
      checkpoint: rest.length > size ? (resources.at(-1)?.id ?? after) : undefined,
      isPartial: readable.length < all.length,
      ...(this.faults.isSample && { isSample: true }),
    };
  }

  /** Resolves with the accounts that were changed since the last call, as soon as there is one, or when the signal is aborted. */
  async changes(signal: AbortSignal): Promise<string[]> {
    if (this.#changed.size === 0 && !signal.aborted) {
      await new Promise<void>((resolve) => {
        const wake = () => {
          signal.removeEventListener('abort', wake);
          resolve();
        };
        this.#wake = wake;
        signal.addEventListener('abort', wake);
      });
    }
    const accounts = [...this.#changed];
    this.#changed.clear();
    return accounts;
  }

  #change(location: Location, kind: ResourceKind, id: string, resource: Resource | undefined): void {
    const shelf = this.#shelfOf(location, kind);
    this.#shelves.set(keyOf(location, kind), shelf);
    shelf.changes.push({ id, resource, lag: this.faults.lag ?? 0 });
    this.#changed.add(location.account);
    this.#wake?.();
  }

  #shelfOf(location: Location, kind: ResourceKind): Shelf {
    const changed = this.#shelves.get(keyOf(location, kind));
    if (changed) return changed;
    const resources = this.#initial(location).filter((resource) => resource.kind === kind);
    return { resources: new Map(resources.map((resource) => [resource.id, resource])), changes: [] };
  }
}

/** Makes the changes whose lag has run out visible to listings, in order, and counts down the lag of the others. */
function settle(shelf: Shelf): void {
  const waiting = shelf.changes.findIndex(({ lag }) => lag > 0);
  for (const { id, resource } of shelf.changes.splice(0, waiting < 0 ? Infinity : waiting)) {
    if (resource) shelf.resources.set(id, resource);
    else shelf.resources.delete(id);
  }
  for (const change of shelf.changes) change.lag--;
}

const keyOf = ({ account, region }: Location, kind: ResourceKind): string => `${account} ${region} ${kind}`;
