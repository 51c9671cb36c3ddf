import { isLoopback } from '../../config/setting-parsers.ts';
import { packageVersion } from '../../base/process/version.ts';
import { byToken } from '../http/access.ts';
import type { AppOptions } from '../http/app.ts';
import { LOAD_BOUNDS } from '../http/limits/load.ts';
import { sharedServicesOf } from '../http/mount.ts';
import { Requests } from '../http/metrics/requests.ts';
import { SITE_REALM } from '../../core/roster/events.ts';
import { RefusedAgents } from '../http/refused-agents.ts';
import { Templates } from '../http/requests/templates.ts';
import { cniApi } from '../integration/cni/api.ts';
import { ovnApi } from '../integration/ovn/api.ts';
import { tokenlessOf } from './callers.ts';
import { metricsOf } from './metrics.ts';
import type { ServiceParts } from './parts.ts';

/** Returns the options of the HTTP app. */
export function httpOptionsOf(parts: ServiceParts): AppOptions {
  const { config, log, store, cluster, node, health, time, cases, workers } = parts;
  const { spans, dnsmasq, signIn, limited, siteDns, invitations } = parts;
  const { tokens } = parts.states;
  const requests = spans || config.metrics !== 'off' ? new Requests(spans) : undefined;
  const dns = siteDns && (() => siteDns.status);
  const refusedAgents = new RefusedAgents();
  const isRecovering = () => cases.hostWait.isOn && cases.hostWait.site.roster.generationOf(SITE_REALM) > 0;

  return {
    useCases: cases,
    deliveries: workers.deliveries,
    health,
    clusterLog: workers.clusterLog,
    cluster: node?.cluster,
    invitations,
    version: packageVersion(),
    advertiseUrl: config.advertiseUrl,
    isLoopbackOnly: config.socket === undefined && isLoopback(config.host),
    tls: config.tls,
    allowedHosts: config.socket === undefined ? config.allowedHosts : undefined,
    allowedOrigins: config.allowedOrigins,
    isExample: (network) => parts.defaultNetwork.isExample(network),
    templates: new Templates(config.templates),
    log,
    limits: limited?.limits,
    load: {
      ...LOAD_BOUNDS,
      listBytes: parts.heap && parts.heap.limit / 16,
      ...(limited && { callerOf: (request) => limited.limits.senderOf(request, time()) }),
    },
    logRequests: config.logLevel === 'trace',
    revisions: cluster,
    published: dnsmasq?.served,
    dns,
    identify: byToken({
      tokens,
      now: time,
      authenticator: signIn?.authenticator,
      store,
      isRecovering,
      withoutTokens: tokenlessOf(config, log, isRecovering),
    }),
    isDemo: config.isDemo,
    login: signIn?.login,
    consoleFiles: config.hasConsole ? async () => (await import('../../web/files.ts')).FILES : undefined,
    requests,
    refusedAgents,
    metrics: metricsOf({ ...parts, requests, dns, refusedAgents }),
  };
}

/** Returns the APIs that other products expect, as far as the settings turn them on. */
export async function integrationsOf({ config, cases, states, store }: ServiceParts, http: AppOptions) {
  const netbox = config.hasNetbox ? await import('../integration/netbox/api.ts') : undefined;
  return [
    cniApi(cases, sharedServicesOf(http)),
    ...(config.hasOvn ? [ovnApi(cases.ovn, sharedServicesOf(http))] : []),
    ...(netbox ? [netbox.netboxApi({ cases, tenants: states.tokens.tenants, store }, sharedServicesOf(http))] : []),
  ];
}
