import { MAX_CELLS } from '../../../api/schemas/map.ts';
import type { SEARCH_OPERATIONS } from '../../../api/operations/search.ts';
import { missing } from '../../../api/validation/fields.ts';
import { PoolError } from '../../../base/errors.ts';
import type { SightingUseCases } from '../../../features/hypervisors/sightings/use-cases.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { formatSortKey, parseSortKey } from '../../../core/engine/queries/sorted-list.ts';
import { type AddressLister, isKeyOfRun } from '../../../features/ipam/search/address-list.ts';
import type { AddressDetails, SearchService } from '../../../features/ipam/search/search.ts';
import type { HistoryService } from '../../../features/ipam/history/history.ts';
import { canCall, scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { pageRequestOf, parseCursor, respondList } from '../pagination.ts';
import { respondJson } from '../respond.ts';
import { viewRun } from '../views/address-view.ts';
import { viewHistory } from '../views/history-view.ts';
import { viewMap } from '../views/map-view.ts';
import { Views } from '../views/view.ts';

interface Services extends Pick<SightingUseCases, 'sightings'> {
  readonly search: SearchService;
  readonly addressList: AddressLister;
  readonly history: HistoryService;
}

const DEFAULT_LIMIT = 20;
/** How many entries of an address's history its report includes. */
const OWNERS = 3;

/** The handlers of search, and of a network's map and address list. */
export function searchHandlers({
  search,
  addressList,
  history,
  sightings,
}: Services): Handlers<typeof SEARCH_OPERATIONS> {
  const view = new Views(sightings);

  const ownersOf = async (scope: Scope, { ip, network: { vrf } }: AddressDetails) => {
    const owners = [];
    for await (const tenure of history.tenures(scope, { ip, vrf })) {
      if (owners.push(viewHistory(tenure)) >= OWNERS) break;
    }
    return owners;
  };

  return {
    'GET /api/v1/search': async (ctx, { query: { q, devices, limit = DEFAULT_LIMIT } }) => {
      if (q === undefined) {
        throw missing('q', 'say what to search for, such as ?q=web-1');
      }
      const { blocks, allocations, hasMore } = await search.search(scopeOf(ctx), q, limit);
      const found = devices ? await addressList.findDevices(scopeOf(ctx), q, limit + 1) : undefined;
      respondJson(ctx, 200, {
        networks: blocks.map(view.block),
        allocations: allocations.map(view.allocation),
        devices: found?.slice(0, limit).map(({ network, ...device }) => ({ network_id: network.id, ...device })),
        has_more: hasMore || (found?.length ?? 0) > limit,
      });
    },

    'GET /api/v1/networks/{network}/map': async (ctx, { params, query: { vrf, cells = MAX_CELLS, ...rest } }) => {
      respondJson(ctx, 200, viewMap(await search.map(scopeOf(ctx), params.network, { cells, ...rest }, vrf)));
    },

    'GET /api/v1/networks/{network}/addresses': async (ctx, { params, query: { q, cursor, ...query } }) => {
      if (q !== undefined && query.search) {
        throw new PoolError('invalid_request', 'q cannot be combined with search: remove one', { field: 'q' });
      }
      const after = parseCursor(cursor, (text) => {
        const key = parseSortKey(text);
        return key && isKeyOfRun(key) ? key : undefined;
      });
      await respondList(
        ctx,
        pageRequestOf(ctx, query.limit),
        addressList.list(scopeOf(ctx), params.network, { ...query, text: q, after }),
        ({ entry }) => viewRun(view, scopeOf(ctx), entry),
        ({ key }) => formatSortKey(key),
      );
    },

    'GET /api/v1/networks/{network}/addresses/{ip}': async (ctx, { params, query }) => {
      const scope = scopeOf(ctx);
      const report = await search.address(scope, params.network, params.ip, query.vrf);
      const { network, offset, ip, state, reason, allocation, reservation, sticky, alternatives } = report;
      respondJson(ctx, 200, {
        network_id: network.id,
        vrf: network.vrf,
        ip,
        state,
        available: reason === undefined,
        reason: reason ?? null,
        allocation: allocation ? view.allocation({ network, allocation }) : null,
        reservation: reservation ? view.reservation({ network, reservation }) : null,
        ...(sticky && {
          sticky: { vm_id: sticky.vm_id || null, nic: sticky.nic, until: new Date(sticky.sticky_until).toISOString() },
        }),
        last_seen: view.lastSeen(network, offset),
        alternatives,
        ...(canCall(scope, 'GET /api/v1/history') && { history: await ownersOf(scope, report) }),
      });
    },
  };
}
