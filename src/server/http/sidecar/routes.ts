import type { IP_OPERATIONS } from '../../../api/operations/ip.ts';
import type { Handlers } from '../endpoints.ts';
import type { Stats } from '../../../api/schema.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { countOf } from '../../../base/net/count.ts';
import { invalidAddressError } from '../../../core/allocations/allocations.ts';
import { formatListPosition, parseListPosition } from '../../../core/allocations/list-position.ts';
import { DEFAULT_NETWORK_ID } from '../../../core/pool/network/network.ts';
import type { Networks } from '../../../features/ipam/networks/networks.ts';
import { respondJson } from '../respond.ts';
import { type HookServices, SidecarCalls, viewReleased } from './hook-calls.ts';
import { parseCursor, respondList, pageRequestOf } from '../pagination.ts';
import { scopeOf } from '../access.ts';
import { Views } from '../views/view.ts';
import { waitOf } from '../wait.ts';
import { addWarnings } from '../warning.ts';
import { viewRoom } from '../views/stats-view.ts';

interface Services extends HookServices {
  readonly networks: Networks;
}

/**
 * The handlers of the sidecar API, which clients of the Rust ippool know. If a request names no network, they use the network
 * `default`. But a release or lookup by ID means the VM, and a release by address uses the network that contains the address.
 */
export function ipHandlers(services: Services): Handlers<typeof IP_OPERATIONS> {
  const { allocations, listing, networks } = services;
  const { sidecar: view } = new Views();
  const calls = new SidecarCalls(services);

  return {
    'POST /api/v1/ip/allocate': async (ctx, { query, body }) => {
      const { network = DEFAULT_NETWORK_ID, vrf } = query;
      const wait = waitOf(ctx.res, body.wait);
      const reply = await calls.allocate(scopeOf(ctx), network, body, vrf, wait);
      addWarnings(ctx, ...(reply.warnings ?? []));
      respondJson(ctx, reply.status, { ...reply.body, warnings: reply.warnings });
    },

    'DELETE /api/v1/ip/release/{vm_id}': async (ctx, { params, query }) => {
      const { network, nic, vrf, ip, host, if_lifetime: lifetime } = query;
      if (ip !== undefined && !parseAddress(ip)) throw invalidAddressError(ip);
      const scope = scopeOf(ctx);
      const conditions = { ip, vrf, host, lifetime };
      const find = (text: string) => networks.get(scope, text, vrf);
      const released =
        nic === undefined
          ? await calls.release(scope, params.vm_id, { network, ...conditions })
          : await calls.releaseNic(scope, params.vm_id, { nic, network, ...conditions }, find);
      respondJson(ctx, 200, released);
    },

    'DELETE /api/v1/ip/release-by-ip/{ip}': async (ctx, { params: { ip }, query: { network, vrf } }) => {
      respondJson(ctx, 200, viewReleased(await allocations.releaseByIp(scopeOf(ctx), { network, vrf, ip })));
    },

    'GET /api/v1/ip/allocations': async (ctx, { query }) => {
      const {
        network = DEFAULT_NETWORK_ID,
        vrf,
        ip,
        vm_id_prefix: vmIdPrefix,
        cursor,
        limit,
        within,
        containing,
        host,
      } = query;
      const after = parseCursor(cursor, (text) => (parseListPosition(text) ? text : undefined));
      const found = listing.list(scopeOf(ctx), { network, vrf, ip, within, containing, vmIdPrefix, host, after });
      await respondList(ctx, pageRequestOf(ctx, limit), found, view, formatListPosition);
    },

    'GET /api/v1/ip/stats': async (ctx, { query }) => {
      const stats = await networks.stats(scopeOf(ctx), query.network ?? DEFAULT_NETWORK_ID, query.vrf);
      const { network, allocated } = stats;
      // Count only the free addresses of the default pool, if there is one, because the other pools are of no use to a hook.
      const { available, cooling } = stats.pools.find(({ isDefault }) => isDefault) ?? stats;
      const total = allocated + available + cooling;
      respondJson(ctx, 200, {
        network: network.cidrText,
        gateway: network.gatewayText ?? null,
        total: countOf(total),
        allocated: countOf(allocated),
        available: countOf(available),
        usage: total === 0n ? 0 : (Number(allocated) / Number(total)) * 100,
        ...viewRoom(stats.room),
      } satisfies Stats);
    },

    'GET /api/v1/ip/{vm_id}': async (ctx, { params, query: { network, vrf } }) => {
      respondJson(ctx, 200, await calls.get(scopeOf(ctx), params.vm_id, { network, vrf }));
    },
  };
}
