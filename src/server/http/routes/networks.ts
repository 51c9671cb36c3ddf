import type { Context } from 'koa';
import type { NETWORK_OPERATIONS } from '../../../api/operations/networks.ts';
import type { Handlers } from '../endpoints.ts';
import { PoolError } from '../../../base/errors.ts';
import { formatRange } from '../../../base/net/range.ts';
import type { Block, TreeEntry, Containers } from '../../../features/ipam/networks/containers.ts';
import { newId, numbersFrom } from '../../../core/engine/id.ts';
import { matcherOf } from '../../../core/engine/queries/network-filter.ts';
import { GLANCE, TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { sortTree } from '../../../features/ipam/networks/tree-order.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import { isScattered, type Network, type Networks, usedBlocksOf } from '../../../features/ipam/networks/networks.ts';
import type { Carving } from '../../../features/ipam/networks/carving.ts';
import type { DeletedNetworks } from '../../../features/ipam/networks/deleted-networks.ts';
import type { NetworkDeletions } from '../../../features/ipam/networks/deletions.ts';
import type { AllocationListing } from '../../../core/allocations/listing.ts';
import { parseIfMatch, respondTagged } from '../etag.ts';
import { realizationFor, realizedViews, refuseRealizing, takeRealizing } from '../realization.ts';
import type { Realized, Realizations } from '../../../features/clouds/service/realization/realizations.ts';
import { type SpacedEntry, withFreeRanges } from '../views/free-ranges.ts';
import { respondEmpty, respondJson } from '../respond.ts';
import { cidrField, invalid } from '../../../api/validation/fields.ts';
import { usageOf } from '../dotmac-names.ts';
import { keyedIdOf } from '../requests/idempotency-key.ts';
import { newNetworkOf, specOf } from '../requests/network-body.ts';
import { filterSlices, parseCursor, respondList, pageRequestOf, toSlices } from '../pagination.ts';
import { pathPrefixOf } from '../prefix.ts';
import { formatTreePosition, parseTreePosition } from '../../../features/ipam/networks/tree-position.ts';
import type { AppOptions } from '../app-options.ts';
import { scopeOf } from '../access.ts';
import { containerSpecOf } from '../requests/container-spec.ts';
import {
  warnOfClearedRanges,
  warnOfGrowth,
  warnOfNoneLeft,
  warnOfReservedPool,
  warnOfStrayMacs,
  warnOfUse,
} from '../use-warning.ts';
import { viewStats } from '../views/stats-view.ts';
import type { Templates } from '../requests/templates.ts';
import { Views } from '../views/view.ts';
import { subtractSpans } from '../../../base/collections/span.ts';
import type { Reservations } from '../../../core/allocations/reservations.ts';
import type { NetworkSpec } from '../../../core/pool/decide/network.ts';
import type { NetworkSettings } from '../../../core/pool/network/network-settings.ts';
import { parseStoredRanges } from '../../../core/pool/decide/exclusions.ts';
import type { GuestWarnings } from '../../../features/hypervisors/vms/guest-warnings.ts';
import { warnOfFreed } from '../freed-addresses.ts';
import { describeVmsInside } from '../vms-inside.ts';
import { addWarnings } from '../warning.ts';

interface Services {
  readonly networks: Networks;
  readonly containers: Containers;
  readonly carving: Carving;
  readonly deleted: DeletedNetworks;
  readonly deletions: NetworkDeletions;
  readonly guestWarnings: GuestWarnings;
  readonly listing: AllocationListing;
  readonly realizations: Realizations;
  readonly reservations: Reservations;
}

/** Maximum number of free ranges, and of cooling ranges, in a network's statistics. */
const MAX_RANGES = 10_000;

/** The handlers of networks. Paths name a network by its id, name, or CIDR. */
export function networkHandlers(
  { networks, containers, carving, deleted, deletions, guestWarnings, listing, realizations, reservations }: Services,
  templates: Templates,
  isExample: AppOptions['isExample'],
): Handlers<typeof NETWORK_OPERATIONS> {
  const view = new Views();
  const realization = (ctx: Context, block: Block) => realizationFor(realizations, scopeOf(ctx), block);
  const shown = (ctx: Context, block: Block) =>
    Object.assign(view.block(block), creatorFor(scopeOf(ctx), block), realization(ctx, block));
  const respondRealized = (ctx: Context, status: number, realized: Realized) => {
    const body = realizedViews(view, realizations, scopeOf(ctx), realized)(realized.result);
    respondTagged(ctx, realized.isDryRun ? 200 : status, body);
  };
  const respondChanged = (ctx: Context, block: Block, isDryRun: boolean) =>
    respondTagged(ctx, 200, shown(ctx, block), isDryRun ? { dry_run: true } : undefined);
  const respondAdded = (ctx: Context, block: Block, isDryRun: boolean) => {
    if (isDryRun) {
      respondChanged(ctx, block, isDryRun);
      return;
    }
    ctx.set('Location', `${pathPrefixOf(ctx)}/api/v1/networks/${block.id}`);
    respondTagged(ctx, 201, shown(ctx, block));
  };

  /**
   * Finds the network that a request changes. If its name exists in several VRFs, the body's `vrf` selects one, because that field must be
   * the network's current VRF.
   */
  const resolveChanged = async (ctx: Context, text: string, inQuery?: string, inBody?: string) => {
    try {
      return await containers.resolve(scopeOf(ctx), text, inQuery);
    } catch (error) {
      if (inBody === undefined || !(error instanceof PoolError) || error.code !== 'ambiguous_vrf') throw error;
      return containers.resolve(scopeOf(ctx), text, inBody);
    }
  };

  /**
   * Warns of the addresses that a change no longer keeps from VMs, and of the VMs that it newly excludes.
   *
   * @param after may be the preview of a dry run, which has no allocations
   */
  const warnOfLists = async (
    ctx: Context,
    change: NetworkSpec,
    before: NetworkSettings,
    after: Network,
    stored: Network,
  ) => {
    warnOfFreed(ctx, change, before, after, stored);

    const added = subtractSpans(parseStoredRanges(after.settings.excluded), parseStoredRanges(before.excluded));
    const spans = added.map(({ first, last }) => ({ first: first - stored.origin, last: last - stored.origin }));
    const inside = await reservations.vmsIn(scopeOf(ctx), stored, spans);
    if (inside) addWarnings(ctx, describeVmsInside(inside));
  };

  return {
    'GET /api/v1/networks': async (ctx, { query }) => {
      const { vrf, tree = false, stats = false, limit, cursor } = query;
      const scope = scopeOf(ctx);
      const { sort, collapsed, has_room = false, free_ranges = false } = query;
      if ((!tree || query.deleted) && (sort ?? collapsed) !== undefined) {
        throw invalid(sort === undefined ? 'collapsed' : 'sort', 'it works only with tree=true, and without deleted');
      }
      // `has_room` and sorting by usage reveal how full networks are, which not every caller may know.
      if (!stats && (has_room || /(?:_ips|_percent|fits)$/.test(sort ?? ''))) {
        throw invalid(has_room ? 'has_room' : 'sort', 'it depends on address counts, so add stats=true');
      }
      if (free_ranges && (!tree || query.deleted || sort !== undefined)) {
        throw invalid('free_ranges', 'it works only with tree=true, and without deleted and sort');
      }

      const roomOf = stats ? await networks.counter(scope, vrf) : undefined;
      const matches = matcherOf(query);
      const isFull = (block: Block) => block.kind === 'network' && roomOf?.(block).fits === 0n;
      const isWanted = (block: Block) => matches(block) && !(has_room && isFull(block));

      if (query.deleted) {
        const found = deleted.list(scope, vrf).filter(({ block }) => isWanted(block));
        const start = parseCursor(cursor, parseIndex) ?? 0;
        const next = () => String(start + (limit ?? 0));
        await respondList(ctx, pageRequestOf(ctx, limit), toSlices(found.slice(start)), view.deleted, next);
        return;
      }

      const statsIn = (block: Block) =>
        roomOf && block.kind === 'network' ? { stats: viewStats(networks.statsWith(roomOf(block))) } : undefined;
      const after = () => parseCursor(cursor, (text) => (parseTreePosition(text) ? text : undefined));

      if (!tree && (limit ?? cursor) !== undefined) {
        // Pages are ordered by address, so that a cursor stays valid when networks are added or removed.
        const listed = filterSlices(
          containers.tree(scope, { vrf, after: after() }),
          ({ block }) => block.kind === 'network' && isWanted(block),
        );
        const toBody = ({ block }: TreeEntry) => Object.assign(shown(ctx, block), statsIn(block));
        await respondList(ctx, pageRequestOf(ctx, limit), listed, toBody, ({ block }) => formatTreePosition(block));
        return;
      }

      if (!tree) {
        const found = await new TimeSlicer(scope.isAbandoned).filter(await networks.list(scope, vrf), isWanted);
        const toBody = (block: Block) => Object.assign(shown(ctx, block), statsIn(block));
        await respondList(ctx, pageRequestOf(ctx, undefined), toSlices(found), toBody);
        return;
      }

      const isExpanded = outsideOf(collapsed?.split(',') ?? []);
      const entries = (after?: string, isNeeded?: (block: Block) => boolean) =>
        filterSlices(
          containers.tree(scope, { vrf, after, isNeeded }),
          (entry) => isExpanded(entry) && isWanted(entry.block),
        );
      const toEntry = (entry: SpacedEntry) =>
        Object.assign(view.entry(entry), statsIn(entry.block), entry.free, realization(ctx, entry.block));
      const selection = pageRequestOf(ctx, limit);

      if (sort === undefined) {
        const page = entries(after(), query.ids === undefined ? undefined : matches);
        const listed = free_ranges ? withFreeRanges({ carving, containers }, scope, page) : page;
        await respondList(ctx, selection, listed, toEntry, ({ block }) => formatTreePosition(block));
        return;
      }

      const start = parseCursor(cursor, parseIndex) ?? 0;
      const end = start + (limit ?? Infinity);
      const sorted = await sortTree((isNeeded) => entries(undefined, isNeeded), sort, end + 1, roomOf);
      await respondList(ctx, selection, toSlices(sorted.slice(start)), toEntry, () => String(end));
    },

    'POST /api/v1/networks': async (ctx, { body }) => {
      const { realizing, rest } = takeRealizing(body);
      const spec = newNetworkOf(templates.complete(rest));
      const { isDryRun = false } = realizing.terms;
      const add = isDryRun ? 'previewAddition' : 'add';
      const id = keyedIdOf(ctx, 'net');

      if (spec.kind === 'container') {
        refuseRealizing(realizing);
        respondAdded(ctx, await containers[add](scopeOf(ctx), containerSpecOf(spec), id), isDryRun);
        return;
      }

      if (realizing.realize) {
        const { terms, request } = realizing;
        const added = await realizations.add(scopeOf(ctx), terms, [request], networks.addition(scopeOf(ctx), spec, id));
        if (!added.isDryRun) ctx.set('Location', `${pathPrefixOf(ctx)}/api/v1/networks/${added.result.id}`);
        respondRealized(ctx, 201, added);
        return;
      }

      const network = await networks[add](scopeOf(ctx), spec, id);
      warnOfUse(ctx, usedBlocksOf(network.cidr, network.settings));
      warnOfStrayMacs(ctx, network);
      respondAdded(ctx, network, isDryRun);
    },

    'GET /api/v1/networks/{network}': async (ctx, { params, query }) => {
      respondTagged(ctx, 200, shown(ctx, await containers.resolve(scopeOf(ctx), params.network, query.vrf)));
    },

    'PATCH /api/v1/networks/{network}': async (ctx, { params, query, body }) => {
      const { realizing, rest: settings } = takeRealizing(body);
      const { cidr, kind: requestedKind, router, ...rest } = settings;
      const block = await resolveChanged(ctx, params.network, query.vrf, body.vrf ?? undefined);
      const { kind, vrf } = block;
      if ((requestedKind ?? kind) !== kind) {
        throw invalid('kind', `a ${kind} cannot become a ${String(requestedKind)}; delete it, and add it again`);
      }
      if (router !== undefined && (kind === 'container' || !rest.gateway || realizing.realize !== undefined)) {
        throw invalid('router', 'it works only with a new gateway of a network, and without realize');
      }
      const { isDryRun = false } = realizing.terms;
      const update = isDryRun ? 'previewUpdate' : 'update';

      if (kind === 'container') {
        refuseRealizing(realizing);
        if ((body.vrf ?? vrf) !== vrf) throw invalid('vrf', `the container belongs to VRF ${vrf}, and cannot be moved`);
        const spec = containerSpecOf({
          ...specOf(rest),
          cidr: cidr === undefined ? undefined : cidrField('cidr', cidr),
        });
        const precondition = parseIfMatch(ctx, view.block);
        const changed = await containers[update](scopeOf(ctx), params.network, spec, vrf, precondition);
        respondChanged(ctx, changed, isDryRun);
        return;
      }

      const change = {
        ...(cidr === undefined ? {} : { cidr: cidrField('cidr', cidr) }),
        ...specOf(rest),
        router: routerOf(router),
      };
      const precondition = parseIfMatch(ctx, view.network);
      const before = block.settings;
      guestWarnings.omitKnown(scopeOf(ctx));

      if (realizing.realize !== undefined) {
        const { realize, request, terms } = realizing;
        const choice = { network: params.network, vrf, precondition };
        const changed = realize
          ? await realizations.realize(scopeOf(ctx), choice, change, request, terms)
          : await realizations.letGo(scopeOf(ctx), choice, change, terms);
        await warnOfLists(ctx, change, before, changed.networks.get(block.id) ?? block, block);
        respondRealized(ctx, 200, changed);
        return;
      }

      const wasScattered = isScattered(block.cidr, before);
      const mayFill =
        (change.excluded ?? change.excludedChanges) !== undefined &&
        !(await reservations.isFull(scopeOf(ctx), block.id));
      const network = await networks[update](scopeOf(ctx), params.network, change, vrf, precondition);
      await warnOfLists(ctx, change, before, network, block);
      const isFull = () => (isDryRun ? isFilledBy(network, block) : reservations.isFull(scopeOf(ctx), block.id));
      if (mayFill && (await isFull())) warnOfNoneLeft(ctx, network);
      if (wasScattered) warnOfClearedRanges(ctx, network);
      warnOfReservedPool(ctx, network, before.pools);
      if (mayStray(before, network.settings)) warnOfStrayMacs(ctx, network);
      if (cidr !== undefined) warnOfUse(ctx, usedBlocksOf(network.cidr, network.settings));
      if (cidr !== undefined) warnOfGrowth(ctx, network);
      respondChanged(ctx, network, isDryRun);
    },

    'DELETE /api/v1/networks/{network}': async (ctx, { params, query }) => {
      await deletions.delete(scopeOf(ctx), { ...query, ...params, precondition: parseIfMatch(ctx, view.block) });
      respondEmpty(ctx);
    },

    'POST /api/v1/networks/{network}/restore': async (ctx, { params, query }) => {
      await realizations.keep(scopeOf(ctx), { network: params.network, vrf: query.vrf });
      const block = await deleted.restore(scopeOf(ctx), params.network, query.vrf);
      respondTagged(ctx, 200, { ...view.block(block), ...realization(ctx, block) });
    },

    'POST /api/v1/networks/{network}/decommission': async (ctx, { params, query, body = {} }) => {
      const choice = { network: params.network, vrf: query.vrf, precondition: parseIfMatch(ctx, view.network) };
      const { dry_run: isDryRun = true, ...cause } = body;
      respondRealized(ctx, 200, await realizations.decommission(scopeOf(ctx), choice, { ...cause, isDryRun }));
    },

    'GET /api/v1/networks/{network}/stats': async (ctx, { params, query }) => {
      const scope = scopeOf(ctx);
      const withRanges = query.free_ranges ?? false;
      const found = await networks.stats(scope, params.network, query.vrf);
      const stats = {
        ...viewStats(found),
        ...(isExample?.(found.network) && { unused_example: true as const }),
        ...(query.names && (await usageOf(listing, scope, found.network))),
      };
      if (!withRanges) {
        respondJson(ctx, 200, stats);
        return;
      }

      const free = await networks.freeRanges(scope, params.network, MAX_RANGES, query.vrf);
      const cooling = await networks.coolingRanges(scope, params.network, MAX_RANGES, query.vrf);
      const ranges = { free_ranges: free.map(formatRange), cooling_ranges: cooling.map(formatRange) };
      respondJson(ctx, 200, { ...stats, ...ranges });
    },
  };
}

/** Whether the allocations of a stored network take every address that its changed copy has for new VMs. */
async function isFilledBy(copy: Network, stored: Network): Promise<boolean> {
  const slicer = new TimeSlicer();
  const shift = copy.origin - stored.origin;
  let offset = copy.free.next(copy.assignable.space.first);
  while (offset !== undefined) {
    const allocation = stored.within({ first: offset + shift, last: offset + shift });
    if (!allocation) return false;
    if (slicer.isDue(GLANCE)) await slicer.pause();
    offset = copy.free.next(allocation.last - shift + 1n);
  }
  return true;
}

function routerOf(allocation: string | undefined): NetworkSpec['router'] {
  return allocation === undefined ? undefined : { allocation, reservation: newId('res', numbersFrom(allocation)) };
}

/** Whether a change can have put a fixed MAC outside the ranges. */
function mayStray(before: NetworkSettings, after: NetworkSettings): boolean {
  const textOf = ({ ranges, meta }: NetworkSettings) => JSON.stringify([ranges, meta?.fixed_macs]);
  return textOf(before) !== textOf(after);
}

const parseIndex = (text: string) => (/^\d{1,9}$/.test(text) ? Number(text) : undefined);

/** Returns who created a network. A limited caller sees this only for networks that it created, as other actors may be outsiders. */
export function creatorFor(scope: Scope, { created_by }: Block): { created_by: string } | undefined {
  const isShown = created_by !== undefined && (!isLimited(scope) || scope.actor === created_by);
  return isShown ? { created_by } : undefined;
}

/** Creates a test of whether an entry lies outside all the given containers. It must be called in tree order. */
function outsideOf(containers: readonly string[]): (entry: TreeEntry) => boolean {
  const hidden = new Set(containers);
  return ({ block, parent }) => {
    if (hidden.size === 0 || !parent || !hidden.has(parent.id)) return true;
    if (block.kind === 'container') hidden.add(block.id);
    return false;
  };
}
