// Each function loads the code of a part only if the settings need it, and otherwise returns undefined.
import type { BackgroundTasks, UseCases } from '../use-cases.ts';
import type { CoreParts } from './core-parts.ts';

export async function loadLocalDhcp({ config, log, pool, states }: CoreParts) {
  if (!config.dnsmasq) return undefined;
  const { openDnsmasqSync } = await import('../../features/hypervisors/local-dhcp/dnsmasq-sync.ts');
  const { plans, tokens } = states;
  return openDnsmasqSync(config.dnsmasq, { pool, renumberings: plans.renumberings, tenants: tokens.tenants }, log);
}

export async function loadSignIn({ config, log, states, time }: CoreParts, cases: UseCases) {
  if (!config.oidc) return undefined;
  const { signingIn } = await import('./oidc.ts');
  return signingIn(config.oidc, { tokens: states.tokens, useCase: cases.tokens, now: time, log });
}

/** By default, a sidecar on loopback has no rate limits. */
export async function loadRateLimits({ config, log, states }: CoreParts) {
  const { profile } = config.limits;
  if (profile === 'off') return undefined;
  const { rateLimits } = await import('./limits.ts');
  return rateLimits({ ...config.limits, profile }, states.tokens, log);
}

export async function loadSiteDns({ config, log, pool, states, store }: CoreParts, isLeader: () => boolean) {
  if (!config.siteDns) return undefined;
  const { siteDnsOf } = await import('./site-dns.ts');
  return siteDnsOf(config.siteDns, {
    pool,
    renumberings: states.plans.renumberings,
    tenants: states.tokens.tenants,
    barrier: () => store.barrier(),
    isLeader,
    log,
  });
}

export async function loadInvitations({ config, node, states, time }: CoreParts, { changes }: BackgroundTasks) {
  if (!node) return undefined;
  const { invitationsOf } = await import('./invitations.ts');
  return invitationsOf(config, { cluster: node.cluster, tokens: states.tokens, changes, now: time });
}
