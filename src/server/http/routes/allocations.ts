import { invalid, timeField } from '../../../api/validation/fields.ts';
import type { AllocationChange, NetworkAllocation } from '../../../api/schemas/allocations.ts';
import type { InputOf } from '../../../api/endpoints.ts';
import type { ALLOCATION_OPERATIONS } from '../../../api/operations/allocations.ts';
import { mapStepwise } from '../../../base/collections/steps.ts';
import { PoolError } from '../../../base/errors.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type {
  RequestedAllocation,
  AllocationResult,
  AllocationOutcome,
  Allocations,
} from '../../../core/allocations/allocations.ts';
import { type AllocationSort, sortAllocations } from '../../../core/allocations/allocation-order.ts';
import { formatSortKey, parseSortKey } from '../../../core/engine/queries/sorted-list.ts';
import { limitedTtl } from '../../../core/allocations/allocation-request.ts';
import { cooldownOf } from '../../../core/engine/commit/dry-run.ts';
import { withIndex } from '../../../core/allocations/request-parts.ts';
import { formatListPosition, parseListPosition } from '../../../core/allocations/list-position.ts';
import type { AllocationListing, ListFilter } from '../../../core/allocations/listing.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { SiblingRows } from '../../../core/engine/scope/vm-siblings.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Bulk } from '../../../core/allocations/bulk.ts';
import type { HostLists } from '../../../core/host-lists/host-lists.ts';
import type { HistoryService } from '../../../features/ipam/history/history.ts';
import type { NetworkPicker } from '../../../core/allocations/network-picker.ts';
import type { AllocationWaitQueue } from '../../../core/allocations/wait-queue.ts';
import {
  allocationRequestsOf,
  bulkRequestOf,
  metadataOf,
  parseMacField,
  selectedRequestOf,
  withItemChanges,
} from '../requests/allocation-body.ts';
import { BulkBody } from '../views/bulk-response.ts';
import type { UseCases } from '../../use-cases.ts';
import type { CallerIds } from '../caller-ids.ts';
import type { Handlers } from '../endpoints.ts';
import type { HttpLog } from '../error-handler.ts';
import { tagsAndLabels } from '../requests/own-names.ts';
import { parseCursor, respondList, pageRequestOf } from '../pagination.ts';
import { ignoredOf } from '../ignored-warnings.ts';
import { respondEmpty, respondEntries, respondJson, respondParts } from '../respond.ts';
import { SameMacs } from '../same-macs.ts';
import { warnOfObstacles } from '../obstacle-warning.ts';
import type { Devices } from '../../../features/hypervisors/vms/devices.ts';
import type { GuestWarnings } from '../../../features/hypervisors/vms/guest-warnings.ts';
import type { VmDirectory } from '../../../features/hypervisors/vms/directory.ts';
import { scopeOf } from '../access.ts';
import { requestKeyOf } from '../requests/idempotency-key.ts';
import { withRecoveryNote } from '../views/recovery-note.ts';
import { type Serializable, Views } from '../views/view.ts';
import { waitOf } from '../wait.ts';

const OLD_HOOK = "This host's vm-hook.sh is older than ippool 2.0.0: replace it with this release's config/vm-hook.sh";

interface Services extends Pick<UseCases, 'dryAllocations' | 'sightings' | 'observedObstacles'> {
  readonly allocations: Allocations;
  readonly bulk: Bulk;
  readonly listing: AllocationListing;
  readonly history: HistoryService;
  readonly hostLists: HostLists;
  readonly networkPicker: NetworkPicker;
  readonly waitQueue: AllocationWaitQueue;
  readonly vmDirectory: VmDirectory;
  readonly devices: Devices;
  readonly guestWarnings: GuestWarnings;
}

/** The cost of converting a request, in the steps of a time slicer. */
const REQUEST = 16;
/** Results that are encoded between two turns of the event loop. */
const SLICE = 500;

/** The handlers of allocations in any network. */
export function allocationHandlers(
  services: Services,
  log: HttpLog,
  callerIds: CallerIds,
): Handlers<typeof ALLOCATION_OPERATIONS> {
  const { allocations, dryAllocations, bulk, listing, history, networkPicker, waitQueue, observedObstacles } = services;
  const view = new Views(services.sightings);
  /** The view for callers with a join secret. It omits `last_seen`, because a sighting reveals the MAC of the address's owner. */
  const viewForJoining = new Views();
  const savedView = (scope: Scope) => withRecoveryNote(view.allocation, services.hostLists, scope);
  const allocationsFor = ({ dry_run }: { readonly dry_run?: boolean | undefined }) =>
    dry_run ? dryAllocations : allocations;

  /** A single request, which is the usual case, needs none of the bookkeeping of a list. */
  function allocateTogether(scope: Scope, requests: readonly RequestedAllocation[]) {
    const only = requests.length === 1 ? requests[0] : undefined;
    return only
      ? allocations.allocate(scope, only).then((result) => [result])
      : allocations.allocateAll(scope, requests);
  }

  /** Like {@link Bulk.allocate}, but atomic: all requests succeed, or none. */
  async function* allocateAll(
    scope: Scope,
    requests: Iterable<RequestedAllocation | PoolError>,
  ): AsyncGenerator<AllocationOutcome[]> {
    const slicer = new TimeSlicer();
    const results = await allocations.allocateAll(
      scope,
      await slicer.run(mapStepwise(requests, REQUEST, orThrow)),
      'requests',
    );
    for (let start = 0; start < results.length; start += SLICE) {
      await slicer.pause();
      yield results.slice(start, start + SLICE);
    }
  }

  function listedBodyOf(scope: Scope, located: LocatedAllocation): Entry['body'] {
    if (scope.join) return viewForJoining.allocation(located);
    const vmid = services.vmDirectory.vmidOf(located);
    return vmid === undefined ? view.allocation(located) : { ...view.allocation(located), proxmox_vmid: vmid };
  }

  /** Current allocations in the order of a field. */
  async function* sortedEntries(scope: Scope, query: ListQuery, sort: AllocationSort): AsyncGenerator<Entry[]> {
    const filter = filterOf(query);
    const page = { after: parseCursor(query.cursor, parseSortKey), limit: query.limit };
    for await (const slice of sortAllocations(() => listing.list(scope, filter), sort, page)) {
      yield slice.map(({ key, entry }) => ({ body: listedBodyOf(scope, entry), position: formatSortKey(key) }));
    }
  }

  /** Current allocations by address, followed by past ones, newest first. */
  async function* entries(
    scope: Scope,
    filter: ListFilter,
    cursor: Position | undefined,
    statuses: ReadonlySet<string>,
  ): AsyncGenerator<Entry[]> {
    if (statuses.has('allocated') && cursor?.record === undefined) {
      for await (const slice of listing.list(scope, { ...filter, after: cursor?.allocation })) {
        yield slice.map((located) => ({ body: listedBodyOf(scope, located), position: formatListPosition(located) }));
      }
    }

    if (!statuses.has('released') && !statuses.has('expired')) return;
    for await (const past of history.ended(scope, filter, cursor?.record)) {
      const body = view.past(past);
      if (statuses.has(body.status)) yield [{ body, position: `#${callerIds.show(scope, past.id)}` }];
    }
  }

  return {
    'POST /api/v1/allocations': async (ctx, { body }) => {
      const scope = scopeOf(ctx);
      const { select } = body;
      const wait = waitOf(ctx.res, body.wait);

      if (select) {
        refuseJoinSecret(scope, 'select a network');
        const request = selectedRequestOf(body, requestKeyOf(ctx));
        const allocate = () => networkPicker.allocate(scope, select, request);
        const result = await waitQueue.allocate(scope, [request], select, wait, allocate);
        new SameMacs(log).add([result]).report(ctx);
        warnOfObstacles(ctx, observedObstacles, [result]);
        respondJson(ctx, statusOf([result]), savedView(scope)(result));
        return;
      }

      const requests = allocationRequestsOf(body, requestKeyOf(ctx));
      if (requests.length > 1) refuseJoinSecret(scope, 'ask for several addresses');
      const allocate = () => allocateTogether(scope, requests);
      const results = await waitQueue.allocate(scope, requests, undefined, wait, allocate);

      new SameMacs(log).add(results).report(ctx);
      warnOfObstacles(ctx, observedObstacles, results);
      const isList = body.contiguous === false || Array.isArray(body.networks);
      if (isList) await respondEntries(ctx, statusOf(results), results, savedView(scope));
      else respondJson(ctx, statusOf(results), results.map(savedView(scope))[0] ?? {});
    },

    'POST /api/v1/allocations/bulk': async (ctx, { body: { requests: items, atomic, keep_existing } }) => {
      // Only the hook of 1.2.0 sends this header. Its host would never join the roster, so nobody would wait for it after a loss.
      if (ctx.get('X-Hook-Folder') !== '') throw new PoolError('invalid_request', OLD_HOOK);

      const key = requestKeyOf(ctx);
      const scope = scopeOf(ctx);
      const keyAt = (index: number) => (key === undefined ? undefined : `${key} /${index}`);
      const converted = convertAll(items, (item, index) => {
        const request = bulkRequestOf(item, keyAt(index));
        return keep_existing ? { ...request, keepsExisting: true } : request;
      });
      const isPartlyHosted = items.some((item) => item.host) && items.some((item) => !item.host);
      const requests = isPartlyHosted ? await withSiblings(converted) : converted;

      const response = new BulkBody(savedView(scope), scope.requestId);
      const sameMacs = new SameMacs(log);
      const add = (outcomes: readonly AllocationOutcome[]) => {
        response.add(outcomes);
        sameMacs.add(outcomes);
        warnOfObstacles(ctx, observedObstacles, outcomes);
      };
      for await (const outcomes of atomic ? allocateAll(scope, requests) : bulk.allocate(scope, requests)) {
        add(outcomes);
      }

      ctx.state.refusals = response.refusals;
      sameMacs.report(ctx);
      respondParts(ctx, 200, response.parts(ignoredOf(ctx)));
    },

    'GET /api/v1/allocations': async (ctx, { query }) => {
      const scope = scopeOf(ctx);
      const statuses = statusesOf(query);
      if ([...statuses].join() !== 'allocated') {
        refuseJoinSecret(scope, 'read the history');
        if (query.sort) throw invalid('sort', 'past allocations cannot be sorted; leave out sort, or status and all');
      }

      const readPosition = (text: string) => parsePosition(text, (id) => callerIds.read(scope, id));
      const found = query.sort
        ? sortedEntries(scope, query, query.sort)
        : entries(scope, filterOf(query), parseCursor(query.cursor, readPosition), statuses);
      const selection = pageRequestOf(ctx, query.limit);
      await respondList(
        ctx,
        selection,
        found,
        ({ body }) => body,
        ({ position }) => position,
      );
    },

    'GET /api/v1/allocations/{id}': async (ctx, { params: { id } }) => {
      const scope = scopeOf(ctx);
      try {
        respondJson(ctx, 200, view.allocation(await listing.byId(scope, id)));
      } catch (error) {
        if (!(error instanceof PoolError) || error.code !== 'allocation_not_found') throw error;
        respondJson(ctx, 200, view.past(await history.endedById(scope, id)));
      }
    },

    'PATCH /api/v1/allocations/{id}': async (ctx, { params, query, body }) => {
      const { mac, hostname, description, tags, vm_id, nic, force } = body;
      if (body.ip || body.network || body.network_id || body.vrf) {
        refuseMove(await listing.byId(scopeOf(ctx), params.id), body);
      }

      const attributes = {
        tags: tagsAndLabels(tags).tags,
        tagChanges: body.tag_changes,
        meta: withItemChanges(metadataOf(body), body),
        hostname: hostname === '' ? null : hostname,
        description: description === '' ? null : description,
        mac: mac === undefined ? undefined : mac === null || mac === '' ? null : parseMacField(mac),
        expires_at: typeof body.expires_at === 'string' ? timeField('expires_at', body.expires_at) : body.expires_at,
        ttl: body.ttl,
      };

      services.guestWarnings.omitKnown(scopeOf(ctx));
      const isAdopted = vm_id !== undefined || (nic !== undefined && nic !== null);
      if (isAdopted && query.whole_nic) throw invalid('whole_nic', 'it cannot be combined with vm_id or nic');
      if (query.also) {
        if (isAdopted || query.whole_nic || mac !== undefined) {
          throw invalid('also', 'it cannot be combined with vm_id, nic, mac, or whole_nic');
        }
        const updated = await allocationsFor(query).updateSelected(scopeOf(ctx), params.id, query.also, attributes);
        respondJson(ctx, 200, view.allocation(updated));
        return;
      }

      const adoption = { vm_id, nic: nic ?? undefined, attributes, force: force ?? false };
      const update = query.whole_nic ? 'updateNic' : 'update';
      const changed = isAdopted
        ? await allocationsFor(query).adopt(scopeOf(ctx), params.id, adoption)
        : await allocationsFor(query)[update](scopeOf(ctx), params.id, attributes);

      if (mac !== undefined || isAdopted) new SameMacs(log).add([changed]).report(ctx);
      respondJson(ctx, 200, view.allocation(changed));
    },

    'POST /api/v1/allocations/{id}/release': async (ctx, { params, query }) => {
      const released = await allocationsFor(query).releaseSelected(
        scopeOf(ctx),
        params.id,
        query.also ?? [],
        query.host,
      );
      if (!query.dry_run) {
        respondEmpty(ctx);
      } else {
        respondJson(ctx, 200, {
          dry_run: true,
          allocation: view.allocation(released),
          cooldown_seconds: cooldownOf(released),
        });
      }
    },

    'POST /api/v1/allocations/{id}/replace-address': async (ctx, { params, query, body }) => {
      const place = {
        ip: body.ip ?? undefined,
        network: body.network ?? undefined,
        outsideRanges: body.outside_ranges === true,
        inReservation: body.in_reservation === true,
      };
      const replaced = await services.devices.replaceAddress(scopeOf(ctx), params.id, place, { dryRun: query.dry_run });
      warnOfObstacles(ctx, observedObstacles, [replaced]);
      respondJson(ctx, 200, view.allocation(replaced));
    },

    'POST /api/v1/allocations/{id}/renew': async (ctx, { params, query, body }) => {
      const ttl = body?.ttl ?? undefined;
      const renewed = await allocationsFor(query).renew(scopeOf(ctx), params.id, ttl, query.also);
      const limited = limitedTtl({ ttl }, renewed.allocation);
      respondJson(ctx, 200, view.allocation({ ...renewed, limitedTtl: limited }));
    },
  };
}

/** Refuses a join secret for the variants of an operation that `ippool setup` does not use. @throws PoolError `forbidden` */
function refuseJoinSecret({ join }: Scope, action: string): void {
  if (join) throw new PoolError('forbidden', `A join secret cannot ${action}: use a token`);
}

/** @throws PoolError `invalid_request` if a change names a different address, network, or VRF than the allocation has */
function refuseMove(
  { network, allocation }: Omit<AllocationResult, 'created'>,
  { ip, network: label, network_id, vrf }: AllocationChange,
): void {
  const remedy = 'PATCH cannot move an allocation; use its replace-address, or the replace-addresses of its VM';
  if (ip && network.offsetOf(ip) !== allocation.offset) throw invalid('ip', remedy);
  if (label && ![network.id, network.settings.name, network.cidrText].includes(label)) throw invalid('network', remedy);
  if (network_id && network_id !== network.id) throw invalid('network_id', remedy);
  if (vrf && vrf !== network.vrf) throw invalid('vrf', remedy);
}

type ListQuery = InputOf<typeof ALLOCATION_OPERATIONS, 'GET /api/v1/allocations'>['query'];

function filterOf(query: ListQuery): ListFilter {
  const { network_id, network, vm_id: vmId, vm_id_prefix: vmIdPrefix, vrf, ip, cidr, hostname, mac, tag } = query;
  const { within, containing, label, role, purpose, environment, host, lifetime } = query;
  const metadata = { label, role, purpose, environment };
  const place = { network: network_id ?? network, vrf, ip, cidr, within, containing };
  return { ...place, vmId, vmIdPrefix, hostname, mac, tag, host, lifetime, ...metadata, ...currentFilterOf(query) };
}

/** Returns the filters that work only for current allocations. For example, the history does not record a network's past metadata. */
function currentFilterOf(query: ListQuery): ListFilter {
  const { account, platform, tier, region, search, expires_within: expiresWithin, missing: isMissing } = query;
  const networks =
    (account ?? platform ?? tier ?? region) === undefined ? undefined : { account, platform, tier, region };
  if ((networks ?? search ?? expiresWithin) === undefined && isMissing !== true) return {};
  if ([...statusesOf(query)].every((status) => status === 'allocated')) {
    return { networks, search, expiresWithin, isMissing };
  }
  const text =
    'status is invalid: it must be allocated to filter by account, platform, tier, region, search, expires_within, or missing';
  throw new PoolError('invalid_request', text, { field: 'status' });
}

interface Entry {
  readonly body: Serializable<NetworkAllocation>;
  readonly position: string;
}

/** A position in the list: a current allocation, or the record of a past one. */
type Position =
  | { readonly allocation: string; readonly record?: undefined }
  | { readonly allocation?: undefined; readonly record: string };

function parsePosition(text: string, readId: (text: string) => string | undefined): Position | undefined {
  const record = text.startsWith('#') ? readId(text.slice(1)) : undefined;
  if (record !== undefined) return { record };
  return parseListPosition(text) ? { allocation: text } : undefined;
}

const STATUSES = ['allocated', 'released', 'expired'] as const;

/** Only current allocations, unless `?status=` or `?all=true` selects others. */
function statusesOf({ status, all = false }: ListQuery): ReadonlySet<string> {
  if (status === 'all' || (status === undefined && all)) return new Set(STATUSES);
  return new Set([status ?? 'allocated']);
}

function statusOf(results: readonly AllocationResult[]): number {
  return results.some(({ created }) => created) ? 201 : 200;
}

/** Converts items one at a time, when they are needed. An item that is invalid yields its error. */
function* convertAll<Item>(
  items: readonly Item[],
  convert: (item: Item, index: number) => RequestedAllocation,
): Generator<RequestedAllocation | PoolError> {
  for (const [index, item] of items.entries()) {
    try {
      yield convert(item, index);
    } catch (error) {
      if (!(error instanceof PoolError)) throw error;
      yield error;
    }
  }
}

/** Lets each request see the hosts that the others name. */
function withSiblings(
  requests: Iterable<RequestedAllocation | PoolError>,
): Promise<(RequestedAllocation | PoolError)[]> {
  const siblings = new SiblingRows<RequestedAllocation>();
  const link = (request: RequestedAllocation | PoolError) => {
    if (request instanceof PoolError) return request;
    siblings.add(request);
    return { ...request, siblings };
  };
  return new TimeSlicer().run(mapStepwise(requests, REQUEST, link));
}

function orThrow(request: RequestedAllocation | PoolError, index: number): RequestedAllocation {
  if (request instanceof PoolError) throw withIndex(request, index);
  return request;
}
