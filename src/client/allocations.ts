import type {
  AllocationChange,
  AllocationRequest,
  BulkResponse,
  BulkRequest,
  NetworkAllocation,
  ReleasePreview,
  RenewRequest,
} from '../api/schemas/allocations.ts';
import type { DeviceAddress } from '../api/schemas/vms.ts';
import type { Page, Query, Transport } from './transport.ts';

/** Default number of allocations in a page; the server allows 10,000. */
const PAGE = 1000;
const DRY_RUN = { dry_run: true } as const;

interface SelectionOptions {
  /** The IDs of other allocations of the same VM. All are changed, or none. */
  readonly also?: readonly string[] | undefined;
}

interface ReleaseOptions extends SelectionOptions {
  /** A VM's releases with the same request ID count as one deletion, which `vm restore` can undo. @internal */
  readonly requestId?: string | undefined;
}

/** Selects the allocations that match every field that is set. */
export interface AllocationFilter {
  /** Id, name, or CIDR. */
  readonly network?: string | undefined;
  readonly vrf?: string | undefined;
  readonly vm_id?: string | undefined;
  readonly vm_id_prefix?: string | undefined;
  readonly ip?: string | undefined;
  /** Only addresses in this CIDR. */
  readonly cidr?: string | undefined;
  /** Only allocations that lie entirely within this CIDR or range. */
  readonly within?: string | undefined;
  readonly hostname?: string | undefined;
  /** Only VMs that run on this host, or are migrating to it. */
  readonly host?: string | undefined;
  readonly lifetime?: NetworkAllocation['lifetime'] | undefined;
  readonly mac?: string | undefined;
  readonly tag?: string | undefined;
  /** A key, or a key and a value such as `team=web`. */
  readonly label?: string | undefined;
  readonly role?: string | undefined;
  readonly purpose?: string | undefined;
  readonly environment?: string | undefined;
  /** `account`, `platform`, `tier`, and `region` filter by the metadata of the allocation's network. */
  readonly account?: string | undefined;
  readonly platform?: string | undefined;
  readonly tier?: string | undefined;
  readonly region?: string | undefined;
  /** As in the console: part of a text, an address or its beginning, or a CIDR. */
  readonly search?: string | undefined;
  /** Only leases that expire within this many seconds. */
  readonly expires_within?: number | undefined;
  /** Only allocations of VMs that were missing from the last list of live VMs. */
  readonly missing?: boolean | undefined;
  readonly status?: 'allocated' | 'released' | 'expired' | 'all' | undefined;
  /** Also released and expired allocations. */
  readonly all?: boolean | undefined;
}

/** For requests without a vm_id: a repeated request with the same key returns the same allocation. */
export interface Repeatable {
  readonly idempotencyKey?: string | undefined;
}

/** Returns the `Idempotency-Key` header, or no headers without a key. */
export function repeatable(key: string | undefined): Readonly<Record<string, string>> {
  return key === undefined ? {} : { 'Idempotency-Key': key };
}

/** Allocations in any network. */
export class AllocationsClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Allocates one address, one contiguous range, or one prefix. */
  create(request: AllocationRequest & SingleResponse, options?: Repeatable): Promise<NetworkAllocation>;
  /** Also allocates a list: one address from each of `networks`, or addresses that need not be contiguous. */
  create(request: AllocationRequest, options?: Repeatable): Promise<NetworkAllocation | NetworkAllocation[]>;
  create(
    request: AllocationRequest,
    { idempotencyKey }: Repeatable = {},
  ): Promise<NetworkAllocation | NetworkAllocation[]> {
    return this.#transport.json('POST /api/v1/allocations', {
      body: request,
      headers: repeatable(idempotencyKey),
      isRepeatable: Boolean(request.vm_id),
    });
  }

  /**
   * Lists allocations by address, one page per request, so that the caller may take any time between two entries. Changes
   * that are made in the meantime may or may not be included.
   */
  async *list(filter: AllocationFilter = {}, { pageSize = PAGE } = {}): AsyncGenerator<NetworkAllocation, void> {
    const query = { ...queryOf(filter), limit: pageSize };
    for await (const page of this.#transport.pages('GET /api/v1/allocations', { query })) yield* page;
  }

  /** Returns one page of the list. @param where.cursor the `next` value of the previous page */
  page(
    filter: AllocationFilter,
    where: { readonly cursor?: string | undefined; readonly limit: number; readonly sort?: string },
  ): Promise<Page<NetworkAllocation>> {
    return this.#transport.page('GET /api/v1/allocations', { query: { ...queryOf(filter), ...where } });
  }

  /**
   * Lists allocations in a single response, which is faster for large lists. The server disconnects a caller that reads
   * nothing for half a minute.
   *
   * @throws Unreachable also if the response is interrupted; the list is then incomplete
   */
  async *stream(filter: AllocationFilter = {}): AsyncGenerator<NetworkAllocation, void> {
    for await (const entries of this.#transport.lines('GET /api/v1/allocations', { query: queryOf(filter) })) {
      yield* entries;
    }
  }

  get(id: string): Promise<NetworkAllocation> {
    return this.#transport.json('GET /api/v1/allocations/{id}', { params: { id } });
  }

  /** A new MAC also goes to the other addresses of the VM's NIC. With `wholeNic`, all changes do. */
  update(
    id: string,
    change: AllocationChange,
    options?: SelectionOptions & { readonly wholeNic?: boolean },
  ): Promise<NetworkAllocation> {
    const query = { ...alsoOf(options), ...(options?.wholeNic && { whole_nic: true }) };
    return this.#transport.json('PATCH /api/v1/allocations/{id}', { params: { id }, query, body: change });
  }

  async release(id: string, options?: ReleaseOptions): Promise<void> {
    const headers = options?.requestId === undefined ? {} : { 'X-Request-Id': options.requestId };
    await this.#transport.json('POST /api/v1/allocations/{id}/release', {
      params: { id },
      query: alsoOf(options),
      headers,
    });
  }

  /** Gives a device, which is an allocation without a VM, another address. The result has a new ID, and the same attributes. */
  replaceAddress(id: string, request: DeviceAddress, { dryRun = false } = {}): Promise<NetworkAllocation> {
    const call = { params: { id }, query: dryRun ? DRY_RUN : {}, body: request };
    return this.#transport.json('POST /api/v1/allocations/{id}/replace-address', call);
  }

  /** Renews a lease, counting from now. The duration is the previous one, unless the request sets another. */
  renew(id: string, request?: RenewRequest, options?: SelectionOptions): Promise<NetworkAllocation> {
    return this.#transport.json('POST /api/v1/allocations/{id}/renew', {
      params: { id },
      query: alsoOf(options),
      body: request,
    });
  }

  /** The allocation as {@link update} would leave it. */
  previewUpdate(id: string, change: AllocationChange): Promise<NetworkAllocation> {
    return this.#transport.json('PATCH /api/v1/allocations/{id}', { params: { id }, query: DRY_RUN, body: change });
  }

  /** Returns what {@link release} would do, without changing anything. */
  previewRelease(id: string): Promise<ReleasePreview> {
    const call = { params: { id }, query: DRY_RUN };
    return this.#transport.json('POST /api/v1/allocations/{id}/release', call) as Promise<ReleasePreview>;
  }

  /** The allocation as {@link renew} would leave it. */
  previewRenew(id: string, request: RenewRequest = {}): Promise<NetworkAllocation> {
    return this.#transport.json('POST /api/v1/allocations/{id}/renew', {
      params: { id },
      query: DRY_RUN,
      body: request,
    });
  }

  /** Allocates for up to 10,000 requests, each with its own result. With `atomic`, all succeed or none. */
  bulk(request: BulkRequest, { idempotencyKey }: Repeatable = {}): Promise<BulkResponse> {
    return this.#transport.json('POST /api/v1/allocations/bulk', {
      body: request,
      headers: repeatable(idempotencyKey),
    });
  }
}

interface SingleResponse {
  readonly contiguous?: true | null;
  readonly networks?: null;
}

function alsoOf({ also = [] }: SelectionOptions = {}): Query {
  return also.length === 0 ? {} : { also: also.join() };
}

function queryOf({ all, ...rest }: AllocationFilter): Query {
  return { ...rest, all: all === true ? true : undefined };
}
