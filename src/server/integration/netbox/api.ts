/*
 * This folder presents the pool as NetBox objects. A prefix is a network or a container, and an IP range is a pool (prefixes.ts); an IP
 * address is an allocation or a gateway (addresses.ts). Their integer IDs are computed, not stored (ids.ts). This file has the routes:
 * each validates its body (requests.ts) or query (filters.ts), calls `Prefixes` or `NetboxAddresses`, and renders the result (views.ts,
 * page.ts). A network is called posted if a NetBox client has created it, or has adopted it by posting its CIDR.
 */

import Router, { type RouterContext } from '@koa/router';
import type { Middleware } from 'koa';
import type { TenantTable } from '../../../core/access/tenant-table.ts';
import type { OperationId } from '../../../api/endpoints.ts';
import { invalid } from '../../../api/validation/fields.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { UseCases } from '../../use-cases.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { setJson } from '../json.ts';
import { hasSmallBody } from '../../http/requests/small-body.ts';
import type { Server } from '../server.ts';
import { GATEWAY, gatewayAddress, type IpAddress } from './address.ts';
import { freeIn, macInDescription, NetboxAddresses, type NetboxAddressSource } from './addresses.ts';
import { carveFrom, freeBlocksIn } from './available-prefixes.ts';
import { errors, onlyMatch } from './errors.ts';
import { type FieldSelector, selectionOf } from './fields.ts';
import { addressQuery, asksForContainers, prefixTest, rangeTest, refuseFilters, vrfTest } from './filters.ts';
import { vrfId } from './ids.ts';
import { ADDRESS_KEYS, PREFIX_KEYS, RANGE_KEYS, VRF_KEYS } from './ordering.ts';
import { limitOf, NetboxPage, showAll, wholeField } from './page.ts';
import { isPosted, netboxRangesOf, Prefixes, refuseMove } from './prefixes.ts';
import {
  checkAddress,
  checkAddresses,
  checkChild,
  checkPrefix,
  checkPrefixChange,
  checkRange,
  NETBOX_ROLES,
  NETBOX_STATUSES,
  PREFIX_STATUSES,
} from './requests.ts';
import {
  addressView,
  availablePrefixView,
  availableView,
  optionsView,
  prefixView,
  rangeView,
  vrfView,
} from './views.ts';

const PREFIX = '/netbox/api';
/** The NetBox release whose responses we imitate. The Terraform provider warns about releases that it has not been tested with. */
const VERSION = { api: '4.4', full: '4.4.10' } as const;

/** The operations of our own API whose permissions and rate limits apply. */
const AS = {
  readNetworks: 'GET /api/v1/networks',
  addNetwork: 'POST /api/v1/networks',
  changeNetwork: 'PATCH /api/v1/networks/{network}',
  deleteNetwork: 'DELETE /api/v1/networks/{network}',
  readBlocks: 'GET /api/v1/networks/{network}/blocks',
  carve: 'POST /api/v1/networks/{network}/children',
  readAddresses: 'GET /api/v1/allocations',
  allocate: 'POST /api/v1/allocations',
  allocateMany: 'POST /api/v1/allocations/bulk',
  release: 'POST /api/v1/allocations/{id}/release',
} as const satisfies Record<string, OperationId>;

export interface NetboxOptions {
  readonly cases: UseCases;
  readonly tenants: TenantTable;
  /** `barrier` waits until this node has applied the commits of the other nodes. */
  readonly store: { barrier(): Promise<void> };
}

/** A request whose caller has been admitted. */
interface Call {
  readonly ctx: RouterContext;
  readonly scope: Scope;
  readonly url: URL;
  /** The URL of the API, for links. */
  readonly root: string;
  /** The ID in the path; 0 without one. */
  readonly id: number;
  readonly select: FieldSelector;
  readonly slicer: TimeSlicer;
}

/** The part of NetBox's REST API that Proxmox SDN, pynetbox, Ansible, and Terraform use to get addresses. */
export function netboxApi({ cases, tenants, store }: NetboxOptions, server: Server) {
  const prefixes = new Prefixes(cases, tenants);
  const addresses = new NetboxAddresses(cases, prefixes);
  const router = new Router({ sensitive: true });

  /** Registers a route. @param run returns the response body, if any; a string must already be JSON */
  const route = (method: string, path: string, operation: OperationId, run: (call: Call) => unknown) =>
    router.register(PREFIX + path, [method], async (ctx) => {
      const scope = await server.admit(ctx, operation);
      if (scope.host !== undefined) {
        throw new PoolError('forbidden', 'The NetBox API needs a token that was created without --own');
      }

      const { url, root } = urlsOf(ctx, server);
      const isList = method === 'GET' && !path.endsWith(':id');
      if (!isList) refuseFilters(url.searchParams);
      const id = wholeField('id', ctx.params.id ?? '0');
      const select = selectionOf(method, url.searchParams);

      // No answer may be stale, because a client forgets an address that is not found.
      await (scope.catchUp?.barrier ?? store.barrier());
      const body = await run({ ctx, scope, url, id, root, select, slicer: new TimeSlicer(scope.isAbandoned) });

      ctx.status = body === undefined ? 204 : method === 'POST' ? 201 : 200;
      ctx.type = 'json';
      ctx.body = typeof body === 'object' && body ? JSON.stringify('id' in body ? select(body) : body) : body;
    });

  const readAddresses = async ({ ctx }: Call) => {
    const body = await server.readBody(ctx, checkAddresses);
    // A small list has already been counted as an allocation.
    if (body.items.length > 1 && !hasSmallBody(ctx.req.headers)) await server.admit(ctx, AS.allocateMany);
    return body;
  };

  // pynetbox asks for the version without a token.
  router.get(PREFIX, (ctx) => {
    const { root } = urlsOf(ctx, server);
    setJson(ctx, { ipam: `${root}/ipam/`, status: `${root}/status/` });
  });
  route('GET', '/status', AS.readNetworks, () => ({ 'netbox-version': VERSION.full, plugins: {} }));
  route('GET', '/ipam/aggregates', AS.readNetworks, (call) => {
    refuseFilters(call.url.searchParams);
    return new NetboxPage<object>(call).view((row) => row);
  });

  route('GET', '/ipam/vrfs', AS.readNetworks, async (call) => {
    const names = (await prefixes.vrfs(call.scope)).filter(vrfTest(call.url.searchParams));
    return (await new NetboxPage(call, VRF_KEYS).add(names)).view((name) => vrfView(call.root, name));
  });
  route('GET', '/ipam/vrfs/:id', AS.readNetworks, async ({ scope, root, id }) =>
    vrfView(root, onlyMatch((await prefixes.vrfs(scope)).filter((name) => vrfId(name) === id))),
  );

  route('OPTIONS', '/ipam/prefixes', AS.readNetworks, () => optionsView({ status: PREFIX_STATUSES }));
  route('GET', '/ipam/prefixes', AS.readNetworks, async (call) => {
    const { scope, url, root } = call;
    const test = prefixTest(url.searchParams);
    const found = asksForContainers(url.searchParams)
      ? await prefixes.withContainers(scope, test)
      : await prefixes.where(scope, test);
    return (await new NetboxPage(call, PREFIX_KEYS).add(found)).view((prefix) => prefixView(root, prefix));
  });
  route('POST', '/ipam/prefixes', AS.addNetwork, async ({ ctx, scope, root }) =>
    prefixView(root, await prefixes.add(scope, await server.readBody(ctx, checkPrefix))),
  );
  route('GET', '/ipam/prefixes/:id', AS.readNetworks, async ({ scope, root, id }) =>
    prefixView(root, await prefixes.get(scope, id)),
  );
  for (const method of ['PATCH', 'PUT']) {
    route(method, '/ipam/prefixes/:id', AS.changeNetwork, async ({ ctx, scope, root, id }) => {
      const body = await server.readBody(ctx, checkPrefixChange);
      const prefix = await prefixes.get(scope, id);
      refuseMove(method, prefix, body);
      return prefixView(root, await prefixes.change(scope, prefix, body));
    });
  }
  route('DELETE', '/ipam/prefixes/:id', AS.deleteNetwork, async ({ scope, id }) => {
    const prefix = await prefixes.get(scope, id);
    await (prefix.kind === 'network' ? prefixes.remove(scope, prefix) : prefixes.removeContainer(scope, prefix));
  });
  route('GET', '/ipam/prefixes/:id/available-prefixes', AS.readBlocks, async ({ scope, url, root, id }) => {
    refusePages(url.searchParams);
    const parent = await prefixes.get(scope, id);
    const free = await freeBlocksIn(cases.carving, scope, parent, limitOf(url.searchParams, 0));
    return showAll(free, (cidr) => availablePrefixView(root, parent, cidr));
  });
  route('POST', '/ipam/prefixes/:id/available-prefixes', AS.carve, async ({ ctx, scope, root, id }) => {
    const body = await server.readBody(ctx, checkChild);
    return prefixView(root, await carveFrom(cases.carving, scope, await prefixes.get(scope, id), body));
  });

  route('OPTIONS', '/ipam/ip-ranges', AS.readNetworks, () =>
    optionsView({ status: { active: NETBOX_STATUSES.active } }),
  );
  route('GET', '/ipam/ip-ranges', AS.readNetworks, async (call) => {
    const ranges = await prefixes.ranges(call.scope, rangeTest(call.url.searchParams));
    return (await new NetboxPage(call, RANGE_KEYS).add(ranges)).view((range) => rangeView(call.root, range));
  });
  route('POST', '/ipam/ip-ranges', AS.changeNetwork, async ({ ctx, scope, root }) =>
    rangeView(root, await prefixes.addRange(scope, await server.readBody(ctx, checkRange))),
  );
  route('GET', '/ipam/ip-ranges/:id', AS.readNetworks, async ({ scope, root, id }) =>
    rangeView(root, await prefixes.range(scope, id)),
  );
  route('DELETE', '/ipam/ip-ranges/:id', AS.changeNetwork, async ({ scope, id }) =>
    prefixes.removeRange(scope, await prefixes.range(scope, id)),
  );

  const sources = {
    prefixes: async ({ scope, id }: Call): Promise<NetboxAddressSource> => ({
      network: await prefixes.network(scope, id),
    }),
    'ip-ranges': ({ scope, id }: Call): Promise<NetboxAddressSource> => prefixes.range(scope, id),
  };
  for (const [kind, sourceOf] of Object.entries(sources)) {
    route('GET', `/ipam/${kind}/:id/available-ips`, AS.readAddresses, async (call) => {
      const { url, root } = call;
      refusePages(url.searchParams);
      const source = await sourceOf(call);
      cases.hostWait.refuseChoice(source.network, call.scope); // the caller will demand one of these addresses
      return showAll(freeIn(source, limitOf(url.searchParams), cases.obstacles), (offset) =>
        availableView(root, source.network, offset),
      );
    });
    route('POST', `/ipam/${kind}/:id/available-ips`, AS.allocate, async (call) => {
      const { items, isList } = await readAddresses(call);
      const source = await sourceOf(call);
      const wanted = items.map((body) => ({ ...source, body }));
      try {
        return await addedView(call, await addresses.add(call.scope, wanted), isList);
      } catch (error) {
        // An error ends Proxmox's search, but after an empty response it tries its next range.
        const isFull = error instanceof PoolError && error.code === 'pool_exhausted';
        const isProxmox = !isList && source.pool !== undefined && items.some(macInDescription);
        if (
          isFull &&
          isProxmox &&
          netboxRangesOf(source.network).some((range) => freeIn(range, 1, cases.obstacles).length > 0)
        ) {
          return undefined;
        }
        throw error;
      }
    });
  }

  route('OPTIONS', '/ipam/ip-addresses', AS.readAddresses, () =>
    optionsView({ status: NETBOX_STATUSES, role: NETBOX_ROLES }),
  );
  route('GET', '/ipam/ip-addresses', AS.readAddresses, async (call) => {
    const { scope, url, root } = call;
    const page = new NetboxPage(call, ADDRESS_KEYS);
    await addresses.list(scope, addressQuery(url.searchParams), page);
    return page.view((address) => addressView(root, address));
  });
  route('POST', '/ipam/ip-addresses', AS.allocate, async (call) => {
    const { items, isList } = await readAddresses(call);
    const wanted = await addresses.place(call.scope, items);
    const [first] = wanted;
    if (isList || first?.body.description !== GATEWAY || !isPosted(first.network)) {
      return addedView(call, await addresses.add(call.scope, wanted), isList);
    }

    const { network, host } = first;
    await prefixes.addGateway(await server.admit(call.ctx, AS.changeNetwork), network, host);
    return addressView(call.root, gatewayAddress(network, host.value - network.origin));
  });
  route('GET', '/ipam/ip-addresses/:id', AS.readAddresses, async ({ scope, root, id }) =>
    addressView(root, await addresses.get(scope, id)),
  );
  for (const method of ['PATCH', 'PUT']) {
    // Terraform allocates with a POST and a PUT, so both need the same permission. NetBox's PUT also keeps what it omits.
    route(method, '/ipam/ip-addresses/:id', AS.allocate, async ({ ctx, scope, root, id }) => {
      const body = await server.readBody(ctx, checkAddress);
      return addressView(root, await addresses.update(scope, await addresses.get(scope, id), body));
    });
  }
  route('DELETE', '/ipam/ip-addresses/:id', AS.release, async ({ ctx, scope, id }) => {
    const address = await addresses.get(scope, id);
    if (address.allocation) await addresses.remove(scope, address);
    else await prefixes.removeGateway(await server.admit(ctx, AS.changeNetwork), address.network, address.offset);
  });

  const routes = router.routes() as Middleware;
  const unrouted = (method: string, path: string) => {
    const allow = router.match(path, method).path.flatMap(({ methods }) => methods);
    if (allow.length > 0) return new PoolError('method_not_allowed', `Method "${method}" not allowed.`, { allow });
    return new PoolError('route_not_found', `Not found: ippool does not provide ${path.slice(0, 128)}`);
  };
  const withVersion: Middleware = async (ctx) => {
    ctx.set('API-Version', VERSION.api);
    await routes(ctx, () => Promise.reject(unrouted(ctx.method, ctx.path)));
  };
  return { prefix: PREFIX, errorHandler: errors(server), routes: withVersion };
}

/** The lists of available addresses and prefixes support neither filters nor pages. @throws PoolError `invalid_request` */
function refusePages(query: URLSearchParams): void {
  refuseFilters(query);
  if (query.has('offset')) throw invalid('offset', 'this list has no pages: use limit');
}

async function addedView({ root, select }: Call, added: readonly IpAddress[], isList: boolean): Promise<unknown> {
  const show = (address: IpAddress) => addressView(root, address);
  return isList ? await showAll(added, (address) => select(show(address))) : added.map(show)[0];
}

/** Returns the URLs as the client sees them. Clients follow our links with their token, so behind a proxy the links must keep HTTPS. */
function urlsOf(ctx: RouterContext, server: Server): Pick<Call, 'url' | 'root'> {
  const named = `${ctx.get('X-Forwarded-Proto') === 'https' ? 'https' : ctx.protocol}://${ctx.host}`;
  const base = (URL.parse(named)?.origin ?? 'http://localhost') + server.prefixOf(ctx);
  return { url: new URL(base + ctx.path + ctx.search), root: base + PREFIX };
}
