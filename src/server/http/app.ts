import Koa from 'koa';
import type { AppOptions } from './app-options.ts';
import { anonymous } from './access.ts';
import { admission, refuseUnreadable } from './admission.ts';
import { allowOrigins } from './browser.ts';
import { CallerIds } from './caller-ids.ts';
import { CLUSTER_ENDPOINTS, NODE_ENDPOINTS } from '../../api/endpoints.ts';
import { createRouter, type Handlers } from './endpoints.ts';
import { fencedGroupHandlers } from './routes/fenced-groups.ts';
import { filterHandlers } from './routes/filter.ts';
import { hookHandlers } from './sidecar/hook/handlers.ts';
import { hookLines } from './sidecar/hook/lines.ts';
import { dotmacNames } from './dotmac-names.ts';
import { errorHandler, logLateErrors } from './error-handler.ts';
import { paceAgents } from './limits/agent-pace.ts';
import { bounded } from './limits/load.ts';
import type { RateLimits } from './limits/rate-limits.ts';
import { reportLostQuorum } from './lost-quorum.ts';
import { countRequests } from './metrics/requests.ts';
import { mounted } from './mount.ts';
import { warnOfGuests } from './guest-warning.ts';
import { RequestIds } from './request-id.ts';
import { RefusedAgents } from './refused-agents.ts';
import { sendStreams } from './respond.ts';
import { revisionHeader } from './revision.ts';
import { accountHandlers } from './routes/accounts.ts';
import { allocationHandlers } from './routes/allocations.ts';
import { backupHandlers } from './routes/backup.ts';
import { clusterHandlers } from './routes/cluster.ts';
import { dnsHandlers } from './routes/dns.ts';
import { driftHandlers } from './routes/drift.ts';
import { eventHandlers } from './routes/events.ts';
import { executionHandlers } from './routes/execution.ts';
import { healthHandlers } from './routes/health.ts';
import { historyHandlers } from './routes/history.ts';
import { hostListHandlers } from './sidecar/host-lists.ts';
import { importHandlers } from './routes/imports.ts';
import { invitationHandlers } from './routes/invitations.ts';
import { ipHandlers } from './sidecar/routes.ts';
import { loginRouter } from './routes/login.ts';
import { jobHandlers } from './routes/jobs.ts';
import { joinHandlers } from './routes/joining.ts';
import { metricsHandlers } from './routes/metrics.ts';
import { consolePages } from './routes/console.ts';
import { containerHandlers } from './routes/containers.ts';
import { networkHandlers } from './routes/networks.ts';
import { nodeListHandlers } from './routes/nodes.ts';
import { openApiHandlers } from './routes/openapi.ts';
import { reservationHandlers } from './routes/reservations.ts';
import { rootLinks } from './routes/root.ts';
import { planHandlers } from './routes/plans.ts';
import { proposalHandlers } from './routes/proposals.ts';
import { providerHandlers } from './routes/providers.ts';
import { renumberingHandlers } from './routes/renumberings.ts';
import { reshapingHandlers } from './routes/reshaping.ts';
import { searchHandlers } from './routes/search.ts';
import { sessionRouter } from './routes/session.ts';
import { summaryHandlers } from './routes/summary.ts';
import { tokenHandlers } from './routes/tokens.ts';
import { checkHandlers } from './routes/checks.ts';
import { usageHandlers } from './routes/usage.ts';
import { hostHandlers } from './routes/hosts.ts';
import { sightingHandlers } from './routes/sightings.ts';
import { vmHandlers } from './routes/vms.ts';
import { webhookHandlers } from './routes/webhooks.ts';
import { whyHandlers } from './routes/why.ts';
import { type Refuse, type RequestHandler, createRefuser } from './send.ts';
import { Templates } from './requests/templates.ts';
import { unrouted } from './unrouted.ts';
import { fitWarnings } from './warning.ts';

/*
 * This folder turns HTTP requests into calls of the use cases. `createHandler` builds the request listener from `AppOptions`, and server/
 * binds it to a port or socket. A request first passes the load limits (limits/), and then enters the Koa application.
 *
 * In Koa, endpoints.ts builds the router from the tables in api/. For each request, it checks access through a `Caller`, which yields the
 * `Scope`, parses the parameters and the body (requests/), and calls the operation's handler in routes/. The handler converts the result
 * with views/ and sends it with respond.ts or pagination.ts. error-handler.ts turns anything thrown into an error response.
 */

export type { AppOptions };

/** The request listener of the server: the load limits, followed by the Koa application. */
export function createHandler(options: AppOptions): RequestHandler {
  const handler = createApp(options).callback();
  if (!options.load) return paceAgents(handler);

  const refuse = createRefuser(new RequestIds());
  const shed: Refuse = (request, response, error) => {
    if (options.requests) options.requests.shed++;
    refuse(request, response, error);
  };
  return paceAgents(bounded(handler, shed, options.load));
}

/**
 * The Koa application. Further middleware, such as koa-static, can be added with `use`: it receives the requests that match
 * none of our routes, after the checks, and its errors are reported in our format.
 */
export function createApp(options: AppOptions): Koa {
  const { allowedOrigins = [], log, logRequests, identify = anonymous, limits, requests, apis = [] } = options;

  const app = new Koa();
  logLateErrors(app, log);

  const admit = admission(options);
  app.use(sendStreams);
  if (requests) app.use(countRequests(requests));
  app.use(fitWarnings(log));
  app.use(hookLines);
  app.use(errorHandler(log, logRequests));
  if (allowedOrigins.length > 0) app.use(allowOrigins(allowedOrigins));
  app.use(refuseUnreadable);
  app.use(warnOfGuests(options.useCases.guestWarnings));

  for (const api of apis) app.use(mounted(api, admit));
  app.use(admit);
  if (options.revisions) app.use(revisionHeader(options.revisions));
  if (options.cluster) app.use(reportLostQuorum(options.health));

  const addNames = dotmacNames(options.useCases.listing);
  const { revisions, stalls, published, refusedAgents = new RefusedAgents() } = options;
  const router = {
    identify: refusedAgents.watching(identify),
    limits,
    revisions,
    stalls,
    published,
    addNames,
  };
  app.use(createRouter(NODE_ENDPOINTS, nodeHandlers(options, refusedAgents), router).routes());

  if (options.cluster) {
    const { cluster, clusterLog, invitations } = options;
    const handlers = {
      ...clusterHandlers(cluster, options, clusterLog),
      ...invitationHandlers(invitations, options),
    };
    app.use(createRouter(CLUSTER_ENDPOINTS, handlers, router).routes());
  }

  // These come last, so that they cost a call of the API nothing.
  app.use(unrouted);
  app.use(rootLinks);

  if (options.login || options.consoleFiles) {
    if (limits) app.use(limitLogin(limits));
    app.use(sessionRouter(identify, options).routes());
  }
  if (options.consoleFiles) app.use(consolePages(options.consoleFiles));
  if (options.login) app.use(loginRouter(options.login).routes());

  return app;
}

/** The handlers of {@link NODE_ENDPOINTS}. */
function nodeHandlers(
  {
    useCases,
    cluster,
    advertiseUrl,
    isLoopbackOnly,
    tls,
    deliveries,
    dns,
    health,
    log,
    version,
    metrics,
    limits,
    identify = anonymous,
    templates = new Templates(),
    isExample,
  }: AppOptions,
  refusedAgents: RefusedAgents,
): Handlers<typeof NODE_ENDPOINTS> {
  const callerIds = new CallerIds(useCases);
  return {
    ...ipHandlers(useCases),
    ...networkHandlers(useCases, templates, isExample),
    ...containerHandlers(useCases, templates),
    ...reshapingHandlers(useCases),
    ...planHandlers(useCases, templates),
    ...renumberingHandlers(useCases),
    ...accountHandlers(useCases),
    ...providerHandlers(useCases),
    ...searchHandlers(useCases),
    ...reservationHandlers(useCases),
    ...allocationHandlers(useCases, log, callerIds),
    ...vmHandlers(useCases, log),
    ...hostHandlers(useCases, health),
    ...joinHandlers(useCases.joins, { cluster, advertiseUrl, isLoopbackOnly, tls }),
    ...fencedGroupHandlers(useCases),
    ...filterHandlers(useCases),
    ...sightingHandlers(useCases),
    ...whyHandlers(useCases),
    ...historyHandlers(useCases, callerIds),
    ...hostListHandlers(useCases),
    ...hookHandlers(useCases, log),
    ...summaryHandlers({ useCases, health, cluster, refusedAgents }),
    ...usageHandlers(useCases),
    ...checkHandlers(useCases),
    ...driftHandlers(useCases),
    ...proposalHandlers(useCases),
    ...executionHandlers(useCases),
    ...jobHandlers(useCases),
    ...dnsHandlers(dns),
    ...eventHandlers(useCases, callerIds, limits),
    ...importHandlers(useCases, log),
    ...backupHandlers(useCases.backups, version),
    ...tokenHandlers(useCases),
    ...webhookHandlers(useCases, deliveries),
    ...nodeListHandlers({ cluster, advertiseUrl, tls }, health),
    ...healthHandlers(health, version, identify),
    ...metricsHandlers(metrics),
    ...openApiHandlers(version),
  };
}

function limitLogin(limits: RateLimits): Koa.Middleware {
  return async (ctx, next) => {
    if (/^\/login(?:\/|$)/.test(ctx.path)) await limits.admitLogin(ctx.req, (headers) => ctx.set(headers));
    await next();
  };
}
