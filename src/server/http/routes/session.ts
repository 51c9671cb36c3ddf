import Router from '@koa/router';
import type { Context } from 'koa';
import { isPermitted } from '../../../core/access/permissions.ts';
import { SESSION_KEY_HEADER } from '../../../api/values/session-key.ts';
import { AGENTS_PROVIDER } from '../../../api/wording/drift-words.ts';
import { PoolError } from '../../../base/errors.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import type { UseCases } from '../../use-cases.ts';
import { HOUR_SECONDS } from '../../../base/time-units.ts';
import { PUSH } from '../../../features/clouds/service/discovery/providers.ts';
import type { Identify } from '../access.ts';
import type { AppOptions } from '../app-options.ts';
import { presentedRootOf } from '../join-directions.ts';
import { pathPrefixOf } from '../prefix.ts';
import { respondEmpty, respondJson } from '../respond.ts';
import { tryToCatchUp } from '../revision.ts';
import { endedSession, newSession, sessionOf } from '../session.ts';

/** The operation used to identify a session, because every role may call it. */
const ANY = 'GET /api/v1/health';
/** Matches the secrets that `--admin-token-file` accepts. */
const SECRET = /^Bearer ([\w~+/=-]{32,256})$/;
/** How long a session with a token lasts: a working day. */
const TOKEN_SESSION_S = 12 * HOUR_SECONDS;

type Site = Pick<UseCases, 'accounts' | 'containers' | 'providers' | 'reviews'>;

/** A proxy sets at least one of these headers. */
const PROXY_HEADERS: readonly string[] = [
  'Forwarded',
  'X-Forwarded-For',
  'X-Forwarded-Proto',
  'X-Forwarded-Host',
  'X-Forwarded-Prefix',
];

/**
 * Creates the routes for browser sessions: reading the current session, signing in with a token, and signing out. They are for the console,
 * and are not part of the API. Without OIDC, `options.login` is absent, and users sign in only with tokens.
 */
export function sessionRouter(identify: Identify, options: AppOptions): Router {
  const { useCases: site, login: provider, isDemo, tls, revisions } = options;
  const router = new Router({ sensitive: true });
  const callerOf = async (ctx: Context): Promise<Scope> => {
    if (revisions) await tryToCatchUp(revisions);
    return identify(ctx.req, ctx.state.requestId as string, ANY);
  };

  // The console sends this request first, so it is not an error if nobody is signed in.
  router.get('/login/session', async (ctx) => {
    const outcome = await callerOf(ctx).catch((error: unknown) => {
      if (error instanceof PoolError && error.code === 'unauthorized') return error;
      throw error;
    });
    const caller = outcome instanceof PoolError ? undefined : outcome;
    const hasNoTokens = outcome instanceof PoolError && outcome.details.reason === 'no_tokens';

    ctx.set('Cache-Control', 'no-store');
    respondJson(ctx, 200, {
      actor: caller?.actor ?? null,
      role: caller ? (caller.role ?? 'admin') : null,
      ...(caller?.isApprover && { is_approver: true }),
      ...(caller && isLimited(caller) && { is_limited: true }),
      has_session: caller !== undefined && sessionOf(ctx.req) !== undefined,
      has_provider: provider !== undefined,
      ...(hasNoTokens && { has_no_tokens: true }),
      ...(isDemo && { is_demo: true }),
      ...(caller && featuresInUse(site, caller)),
      ...(caller && tlsNeedsOf(ctx, tls)),
    });
  });

  router.post('/login/token', async (ctx) => {
    const secret = SECRET.exec(ctx.get('Authorization'))?.[1];
    if (secret === undefined) {
      throw new PoolError('unauthorized', 'Malformed token: expected 32 to 256 letters, digits, and _ ~ + / = -');
    }

    await callerOf(ctx);
    const { cookie, key } = newSession(ctx.get('Host'), secret, TOKEN_SESSION_S);
    ctx.set({ 'Set-Cookie': cookie, [SESSION_KEY_HEADER]: key });
    respondEmpty(ctx);
  });

  router.post('/logout', async (ctx) => {
    const cookie = sessionOf(ctx.req);
    ctx.set('Set-Cookie', endedSession(ctx.get('Host'))); // deletes the cookie first, so that it is gone even if the rest fails

    const session =
      cookie === undefined ? undefined : await provider?.authenticator.session(cookie).catch(() => undefined); // fails for an ended session or an API token
    if (provider && session) {
      const { person, digest, expires } = session;
      await provider.tokens.signOut({ ...person, requestId: ctx.state.requestId as string }, digest, expires);
    }

    const location = session && (await provider?.login.end().catch(() => undefined));
    respondJson(ctx, 200, { location: location ?? `${pathPrefixOf(ctx)}/` });
  });

  return router;
}

/** Returns the flags that decide which pages and filters the console shows. Only a caller that may read those pages gets them. */
function featuresInUse({ accounts, containers, providers, reviews }: Site, caller: Scope) {
  const mayRead = isPermitted({ ...caller, role: caller.role ?? 'admin' }, { permission: 'read' });
  if (!mayRead) return {};
  const fields = {
    ...(accounts.hasCloudFields(caller) && { has_cloud_fields: true }),
    ...(containers.hasSeveralVrfs(caller) && { has_vrfs: true }),
  };
  if (isLimited(caller)) return fields;
  const sources = providers.list(caller).filter(({ spec }) => spec.provider !== AGENTS_PROVIDER);
  const isAnyPolled = sources.some(({ spec }) => spec.provider_type !== PUSH);
  // A provider that pushes only addresses, such as a router's lease file, is not a cloud.
  const hasClouds =
    isAnyPolled || sources.some(({ listings }) => [...listings.values()].some(({ kind }) => kind !== 'address'));
  return {
    ...fields,
    ...(hasClouds && { has_clouds: true }),
    ...(isAnyPolled && { has_polled_providers: true }),
    ...(reviews.countPending(caller) > 0 && { has_proposals: true }),
  };
}

/** Returns the flags that tell the console which TLS options its curl commands need. Behind a proxy, only the proxy's TLS matters. */
function tlsNeedsOf(ctx: Context, tls: AppOptions['tls']) {
  if (!tls || PROXY_HEADERS.some((name) => ctx.get(name) !== '')) return {};
  return {
    ...(presentedRootOf(tls) && { has_private_ca: true }),
    ...(tls.current.ca && { needs_client_certificate: true }),
  };
}
