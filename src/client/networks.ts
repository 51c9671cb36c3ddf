import type { CarveRequest, ContainerBlock } from '../api/schemas/carving.ts';
import type { NetworkForecast } from '../api/schemas/forecast.ts';
import type { NetworkMap } from '../api/schemas/map.ts';
import type { NetworkSummary } from '../api/schemas/network-summary.ts';
import type { ListedNetwork, Network, NetworkChange, NetworkRequest, NetworkStats } from '../api/schemas/networks.ts';
import type { DecommissionRequest } from '../api/schemas/realization.ts';
import type { AddressReport, ListedAddress } from '../api/schemas/search.ts';
import type { MergeRequest, MoveRequest, Reshaped, ResizeRequest, SplitRequest } from '../api/schemas/reshaping.ts';
import type { Reservation, ReservationRequest } from '../api/schemas/reservations.ts';
import type { NetworkUse } from '../api/schemas/usage.ts';
import { type Repeatable, repeatable } from './allocations.ts';
import type { Page, Tagged, Transport } from './transport.ts';

/** The VRF of a network that is selected by name or CIDR. It may be undefined if only one VRF has such a network. */
interface InVrf {
  readonly vrf?: string | undefined;
}

/** The options of a conditional change, which is refused (412) unless the object still has the ETag in `ifMatch`. */
interface Guarded extends InVrf {
  readonly ifMatch?: string | undefined;
}

interface BlockFilter extends InVrf {
  readonly prefix_length?: number | undefined;
  readonly status?: ContainerBlock['status'] | undefined;
}

interface AddressQuery extends InVrf {
  /** An address or its beginning, a range, a CIDR, or a substring of a text field of an allocation or reservation. */
  readonly q?: string | undefined;
  /** As in the console: part of a text, an address or its beginning, or a CIDR. */
  readonly search?: string | undefined;
  readonly state?: string | undefined;
  /** Only withheld addresses, or if false, only the others. */
  readonly withheld?: boolean | undefined;
  /** Shows unrecorded devices, and lets `q` and `sort` use their names and MACs. */
  readonly devices?: boolean | undefined;
  /** A field such as `hostname`, with a `-` before it for descending order. */
  readonly sort?: string | undefined;
  /** The `next` value of the previous page. */
  readonly cursor?: string | undefined;
  readonly limit: number;
}

/** The options of a map: the part of the network to show, the number of cells, and what the cells' letters stand for. */
type MapView = InVrf & Partial<Readonly<Record<'prefix' | 'by', string>>> & { readonly cells?: number };

/** Networks, their reservations, and their statistics. The parameter `network` is an id, a name, or a CIDR. */
export class NetworksClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** @param filter selects networks by VRF and status */
  list({ vrf, status }: InVrf & { readonly status?: Network['status'] | undefined } = {}): Promise<Network[]> {
    return this.#transport.json('GET /api/v1/networks', { query: { vrf, status } });
  }

  /**
   * Lists networks and containers by address, with each container before its children.
   *
   * @param where.vrf lists only this VRF
   * @param where.stats includes the utilization of each network
   */
  tree({ vrf, stats }: InVrf & { readonly stats?: boolean | undefined } = {}): Promise<ListedNetwork[]> {
    return this.#transport.json('GET /api/v1/networks', { query: { vrf, tree: true, stats } });
  }

  /**
   * Returns one page of the tree; see docs/reference/networks.md.
   *
   * @param query filters, `sort`, `limit`, and `cursor`, which is the `next` value of the previous page
   */
  page(query: Readonly<Record<string, string | number | boolean | undefined>>): Promise<Page<ListedNetwork>> {
    return this.#transport.page('GET /api/v1/networks', { query: { ...query, tree: true } });
  }

  /** Lists the direct children of a container. */
  children(container: string, { vrf }: InVrf = {}): Promise<ListedNetwork[]> {
    return this.#transport.json('GET /api/v1/networks/{network}/children', {
      params: { network: container },
      query: { vrf },
    });
  }

  /**
   * Carves networks or containers from the free space of a container.
   *
   * @param options.idempotencyKey makes the call safe to repeat; a `name` in the request has the same effect
   */
  carve(
    container: string,
    request: CarveRequest,
    { vrf, idempotencyKey }: InVrf & Repeatable = {},
  ): Promise<Network[]> {
    const headers = repeatable(idempotencyKey);
    return this.#transport.json('POST /api/v1/networks/{network}/children', {
      params: { network: container },
      query: { vrf },
      body: request,
      headers,
    });
  }

  /**
   * Yields the blocks of a container.
   *
   * @param filter.prefix_length the length of the blocks; by default, it yields the used blocks, and the free space as the fewest CIDRs
   */
  async *blocks(container: string, filter: BlockFilter = {}): AsyncGenerator<ContainerBlock, void> {
    const pages = this.#transport.pages('GET /api/v1/networks/{network}/blocks', {
      params: { network: container },
      query: { ...filter },
    });
    for await (const page of pages) yield* page;
  }

  /**
   * Splits a network into smaller ones.
   *
   * @param request.dry_run returns the same result without changing anything; `merge`, `resize`, and `move` have it too
   */
  split(network: string, request: SplitRequest, where: Guarded = {}): Promise<Reshaped> {
    return this.#reshape('split', network, request, where);
  }

  /** Merges a network with its neighbors into one larger network. */
  merge(network: string, request: MergeRequest, where: Guarded = {}): Promise<Reshaped> {
    return this.#reshape('merge', network, request, where);
  }

  /** Lets a network grow or shrink. */
  resize(network: string, request: ResizeRequest, where: Guarded = {}): Promise<Reshaped> {
    return this.#reshape('resize', network, request, where);
  }

  /** Moves a network to another VRF. @param where.vrf the network's current VRF */
  move(network: string, request: MoveRequest, where: Guarded = {}): Promise<Reshaped> {
    return this.#reshape('move', network, request, where);
  }

  #reshape(
    action: 'split' | 'merge' | 'resize' | 'move',
    network: string,
    body: object,
    { vrf, ifMatch }: Guarded,
  ): Promise<Reshaped> {
    return this.#transport.json(`POST /api/v1/networks/{network}/${action}`, {
      params: { network },
      query: { vrf },
      body,
      headers: guard(ifMatch),
    });
  }

  get(network: string, { vrf }: InVrf = {}): Promise<Network> {
    return this.#transport.json('GET /api/v1/networks/{network}', { params: { network }, query: { vrf } });
  }

  /** As {@link get}, with the ETag for `ifMatch`. */
  getTagged(network: string, { vrf }: InVrf = {}): Promise<Tagged<Network>> {
    return this.#transport.tagged('GET /api/v1/networks/{network}', { params: { network }, query: { vrf } });
  }

  add(request: NetworkRequest): Promise<Network> {
    return this.#transport.json('POST /api/v1/networks', { body: request });
  }

  update(network: string, change: NetworkChange, { vrf, ifMatch }: Guarded = {}): Promise<Network> {
    return this.#transport.json('PATCH /api/v1/networks/{network}', {
      params: { network },
      query: { vrf },
      body: change,
      headers: guard(ifMatch),
    });
  }

  /**
   * @param options.force also releases the allocations; the network must not be active
   * @param options.purge deletes the network permanently, so that it cannot be restored
   */
  remove(
    network: string,
    { force, purge, vrf, ifMatch }: Guarded & Partial<Readonly<Record<'force' | 'purge', boolean | undefined>>> = {},
  ): Promise<void> {
    return this.#transport.json('DELETE /api/v1/networks/{network}', {
      params: { network },
      query: { force, purge, vrf },
      headers: guard(ifMatch),
    });
  }

  /** Proposes to delete a network's cloud subnet, and then the network. This is a dry run unless the request says otherwise. */
  decommission(network: string, request: DecommissionRequest = {}, { vrf, ifMatch }: Guarded = {}): Promise<Network> {
    return this.#transport.json('POST /api/v1/networks/{network}/decommission', {
      params: { network },
      query: { vrf },
      body: request,
      headers: guard(ifMatch),
    });
  }

  /** Networks and containers that can be restored. */
  deleted({ vrf }: InVrf = {}): Promise<ListedNetwork[]> {
    return this.#transport.json('GET /api/v1/networks', { query: { vrf, deleted: true } });
  }

  /** Restores a deleted network or container. If it is not deleted, it is returned unchanged. */
  restore(network: string, { vrf }: InVrf = {}): Promise<Network> {
    return this.#transport.json('POST /api/v1/networks/{network}/restore', { params: { network }, query: { vrf } });
  }

  stats(
    network: string,
    { freeRanges, vrf }: InVrf & { readonly freeRanges?: boolean | undefined } = {},
  ): Promise<NetworkStats> {
    return this.#transport.json('GET /api/v1/networks/{network}/stats', {
      params: { network },
      query: { free_ranges: freeRanges, vrf },
    });
  }

  /** One page of all addresses of a network: its allocations, and the ranges between them. */
  addresses(network: string, query: AddressQuery): Promise<Page<ListedAddress>> {
    return this.#transport.page('GET /api/v1/networks/{network}/addresses', {
      params: { network },
      query: { ...query },
    });
  }

  /** Describes an address: its state, its owner, and why it is not available. */
  address(network: string, ip: string, { vrf }: InVrf = {}): Promise<AddressReport> {
    return this.#transport.json('GET /api/v1/networks/{network}/addresses/{ip}', {
      params: { network, ip },
      query: { vrf },
    });
  }

  /** Returns a map of a network, or a part of it, as cells. @param view.by what the letters stand for, such as `age` or `label:team` */
  map(network: string, view: MapView = {}): Promise<NetworkMap> {
    return this.#transport.json('GET /api/v1/networks/{network}/map', { params: { network }, query: { ...view } });
  }

  /** A network with its counts, its map, and its reservations. @param view as for {@link map} */
  summary(network: string, view: MapView = {}): Promise<NetworkSummary> {
    return this.#transport.json('GET /api/v1/networks/{network}/summary', { params: { network }, query: { ...view } });
  }

  /** How many addresses were allocated over time. @param period.from RFC 3339; default: 30 days before `to` @param period.to default: now */
  usage(
    network: string,
    period: InVrf & Partial<Readonly<Record<'from' | 'to' | 'step', string>>> & { readonly include?: 'forecast' } = {},
  ): Promise<NetworkUse> {
    return this.#transport.json('GET /api/v1/networks/{network}/usage', { params: { network }, query: { ...period } });
  }

  /** Forecasts when a network will be full. */
  forecast(network: string, { vrf }: InVrf = {}): Promise<NetworkForecast> {
    return this.#transport.json('GET /api/v1/networks/{network}/forecast', { params: { network }, query: { vrf } });
  }

  reservations(network: string, { vrf }: InVrf = {}): Promise<Reservation[]> {
    return this.#transport.json('GET /api/v1/networks/{network}/reservations', { params: { network }, query: { vrf } });
  }

  reserve(network: string, request: ReservationRequest, { vrf }: InVrf = {}): Promise<Reservation> {
    return this.#transport.json('POST /api/v1/networks/{network}/reservations', {
      params: { network },
      query: { vrf },
      body: request,
    });
  }

  /** A reservation by its id, with the ETag for `ifMatch`. */
  reservation(network: string, reservation: string, { vrf }: InVrf = {}): Promise<Tagged<Reservation>> {
    return this.#transport.tagged('GET /api/v1/networks/{network}/reservations/{reservation}', {
      params: { network, reservation },
      query: { vrf },
    });
  }

  unreserve(network: string, reservation: string, { vrf, ifMatch }: Guarded = {}): Promise<void> {
    return this.#transport.json('DELETE /api/v1/networks/{network}/reservations/{reservation}', {
      params: { network, reservation },
      query: { vrf },
      headers: guard(ifMatch),
    });
  }
}

function guard(ifMatch: string | undefined): Readonly<Record<string, string>> {
  return ifMatch === undefined ? {} : { 'If-Match': ifMatch };
}
