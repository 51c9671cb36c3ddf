import { LogLimit } from '../../base/process/log-limit.ts';
import type { DnsStatus } from '../../api/schemas/dns.ts';
import { useCases } from '../use-cases.ts';
import { backgroundWorkers } from './background-workers.ts';
import { type BuildOptions, coreParts, type CoreParts } from './core-parts.ts';
import { providerAccess } from './discovery.ts';
import { loadInvitations, loadLocalDhcp, loadRateLimits, loadSignIn, loadSiteDns } from './optional-parts.ts';
import { serviceOptions } from './service-options.ts';
import { siteDevices } from './site-devices.ts';
import { spansTo } from './tracing.ts';

export type ServiceParts = Awaited<ReturnType<typeof createParts>>;

/** Creates the parts of the service, each after those that it needs. */
export async function createParts(options: BuildOptions) {
  const core = await coreParts(options);
  const { config, log, states, store, node, time } = core;

  const spans = await spansTo(config, log);
  const reach = providerAccess(config, states.observed, spans, time);
  const dnsmasq = await loadLocalDhcp(core);
  const logLimit = new LogLimit(log);

  const cases = useCases({
    ...coreOptionsOf(core),
    providerAccess: reach.access,
    siteDns: (): DnsStatus | undefined => siteDns?.status,
    onCommit: dnsmasq?.noteCommit,
    localDhcp: dnsmasq,
    siteDevices: siteDevices(),
    waitFor: config.waitFor,
    isVolatile: config.memory,
    listLog: {
      repaired: (facts, message) => {
        if (logLimit.admits('repair')) log.info(facts, message);
      },
      warn: (facts, message) => log.warn(facts, message),
    },
    ...serviceOptions(config, core.cluster),
  });

  const signIn = await loadSignIn(core, cases);
  const limited = await loadRateLimits(core);
  const { installation } = states;
  const workers = backgroundWorkers({ cases, installation, store, cluster: node?.cluster, config, log, now: time });
  const siteDns = await loadSiteDns(core, workers.isLeader);
  const invitations = await loadInvitations(core, cases);

  return { ...core, spans, reach, dnsmasq, cases, signIn, limited, workers, siteDns, invitations, logLimit };
}

function coreOptionsOf({ pool, states, reducers, store, feed, applier, log, heap, clock }: CoreParts) {
  return {
    pool,
    ...states,
    reducers,
    store,
    feed,
    applier,
    log,
    clock,
    position: () => feed.position,
    warn: (facts: object, message: string) => log.warn(facts, message),
    heapShare: heap && (() => heap.share),
    heapLimit: heap?.limit,
    random: Math.random,
  };
}
