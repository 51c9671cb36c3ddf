import { invalid, missing } from '../../../api/validation/fields.ts';
import type { PROVIDER_OPERATIONS } from '../../../api/operations/providers.ts';
import type { ProviderRequest } from '../../../api/schemas/providers.ts';
import {
  type Discovered,
  resourcePositionOf,
  type Discovery,
} from '../../../features/clouds/service/discovery/discovery.ts';
import {
  inOrder,
  type ProviderSpec,
  PUSH,
  type Providers,
} from '../../../features/clouds/service/discovery/providers.ts';
import { DEFAULT_GRACE_SECONDS } from '../../../api/values/limits.ts';
import { changeEntries } from '../../../base/collections/list-change.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { listingsOf } from '../requests/observation-body.ts';
import { parseCursor, respondAll, respondList, pageRequestOf } from '../pagination.ts';
import { viewListing, viewProvider, viewResource, viewSync } from '../views/provider-view.ts';
import { respondEmpty, respondJson } from '../respond.ts';

interface Services {
  readonly providers: Providers;
  readonly discovery: Discovery;
}

const DEFAULT_INTERVAL_SECONDS = 900;
/** The default number of resources in a page. */
const PAGE_SIZE = 1000;

/** The handlers of providers, and of what they report. */
export function providerHandlers({ providers, discovery }: Services): Handlers<typeof PROVIDER_OPERATIONS> {
  return {
    'GET /api/v1/provider-types': async (ctx) => {
      const types = await providers.types(scopeOf(ctx));
      await respondAll(
        ctx,
        types.map(({ name, settings }) => ({ name, settings })),
      );
    },

    'GET /api/v1/providers': async (ctx) => {
      await respondAll(ctx, providers.list(scopeOf(ctx)).map(viewProvider));
    },

    'POST /api/v1/providers': async (ctx, { query, body }) => {
      const change = query.merge
        ? { provider: body.name, amend: (known?: ProviderSpec) => specOf(body, known) }
        : specOf(body);
      const { source, isNew } = await providers.set(scopeOf(ctx), change);
      respondJson(ctx, isNew ? 201 : 200, viewProvider(source));
    },

    'GET /api/v1/providers/{provider}': async (ctx, { params }) => {
      respondJson(ctx, 200, viewProvider(await providers.get(scopeOf(ctx), params.provider)));
    },

    'DELETE /api/v1/providers/{provider}': async (ctx, { params }) => {
      await providers.remove(scopeOf(ctx), params.provider);
      respondEmpty(ctx);
    },

    'POST /api/v1/providers/{provider}/test': async (ctx, { params }) => {
      const { identity = null, capabilities, problem = null } = await providers.test(scopeOf(ctx), params.provider);
      respondJson(ctx, 200, { ok: problem === null, identity, capabilities, problem });
    },

    'POST /api/v1/providers/{provider}/sync': async (ctx, { params }) => {
      respondJson(ctx, 202, viewSync(await providers.sync(scopeOf(ctx), params.provider)));
    },

    'POST /api/v1/providers/{provider}/cancel': async (ctx, { params }) => {
      respondJson(ctx, 200, viewProvider(await providers.cancel(scopeOf(ctx), params.provider)));
    },

    'GET /api/v1/providers/{provider}/syncs': async (ctx, { params }) => {
      const { syncs } = await providers.get(scopeOf(ctx), params.provider);
      await respondAll(ctx, syncs.map(viewSync).reverse());
    },

    'GET /api/v1/providers/{provider}/listings': async (ctx, { params }) => {
      const { listings } = await providers.get(scopeOf(ctx), params.provider);
      await respondAll(ctx, inOrder(listings).map(viewListing));
    },

    'GET /api/v1/discovery/resources': async (ctx, { query: { limit, cursor, q, ...filter } }) => {
      const slices = discovery.list(scopeOf(ctx), { ...filter, text: q }, parseCursor(cursor, parsePosition));
      await respondList(ctx, pageRequestOf(ctx, limit, PAGE_SIZE), slices, viewResource, formatPosition);
    },

    'GET /api/v1/discovery/resources/{resource}': (ctx, { params }) => {
      respondJson(ctx, 200, viewResource(discovery.get(scopeOf(ctx), params.resource)));
    },

    'POST /api/v1/discovery/observations': async (ctx, { body }) => {
      const listings = await new TimeSlicer().run(listingsOf(body));
      respondJson(ctx, 200, viewSync(await discovery.push(scopeOf(ctx), body.provider, listings)));
    },
  };
}

/** @param known the provider whose other fields stay */
function specOf(request: ProviderRequest, known?: ProviderSpec): ProviderSpec {
  const { name, type = known?.provider_type, settings, interval_seconds } = request;
  if (type === undefined) throw missing('type', 'see GET /api/v1/provider-types');

  // The settings of one type mean nothing to another.
  const kept = known?.provider_type === type ? known : undefined;
  const keptInterval = kept && interval_seconds === undefined ? (kept.interval_seconds ?? 0) : undefined;
  const interval = interval_seconds ?? keptInterval ?? (type === PUSH ? 0 : DEFAULT_INTERVAL_SECONDS);
  if (type === PUSH && interval > 0) throw invalid('interval_seconds', 'ippool does not poll a push provider; omit it');

  const keptSettings = settings === null ? [] : Object.entries(kept?.settings ?? {});
  const reclaim = reclaimOf(request, kept);
  return {
    provider: name,
    provider_type: type,
    settings: Object.fromEntries(changeEntries(keptSettings, settings ?? {})),
    ...(interval > 0 && { interval_seconds: interval }),
    ...(reclaim && { reclaim }),
  };
}

function reclaimOf({ reclaim }: ProviderRequest, kept: ProviderSpec | undefined): ProviderSpec['reclaim'] {
  if (!reclaim) return reclaim === null ? undefined : kept?.reclaim;
  const { hosts, grace_seconds = DEFAULT_GRACE_SECONDS } = { ...kept?.reclaim, ...reclaim };
  if (!hosts) throw missing('reclaim.hosts', 'name the hosts whose deleted VMs lose their addresses');
  return { hosts, grace_seconds };
}

/** Encodes a position as UTF-8, because a cursor holds bytes, while a resource ID may contain any character. */
function formatPosition(resource: Discovered): string {
  return Buffer.from(resourcePositionOf(resource)).toString('latin1');
}

function parsePosition(text: string): string | undefined {
  return text.includes('\0') ? Buffer.from(text, 'latin1').toString() : undefined;
}
