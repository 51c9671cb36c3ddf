import { outlivesDomain } from '../../../core/pool/owner/link.ts';
import { isForDhcp } from '../../../core/pool/network/network-settings.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { isConfiguredFor } from '../holds/static-addresses.ts';
import type { Declaration } from '../vms/declaration.ts';
import { notForDhcpError } from './bindings.ts';
import { type LocalRequest, networksOfNics, type ReportedDomain } from './domain.ts';
import { type DomainVm, vmOf } from './domain-vm.ts';
import { nameNics } from './nic-names.ts';
import { refuseUnmetPin } from './pinned-starts.ts';
import { termsOfRecovery } from './recovery-terms.ts';
import { situationOf, type VmSituation } from './situation.ts';
import { refuseAwaited, refuseAwaitedClaim, termsOfAttachment, termsOfMigration, termsOfStart } from './start-terms.ts';
import type { HostOptions } from './options.ts';

const TERMS_BY_REASON = {
  start: termsOfStart,
  attach: termsOfAttachment,
  migrate: termsOfMigration,
  recover: termsOfRecovery,
} as const;

/**
 * Turns the report of an agent into a declaration, on the current state.
 *
 * @throws PoolError `agents_pending`, `host_mismatch`, `stale_request`, `address_reserved`, `invalid_request`, `mac_taken`
 */
export function declarationFor(
  options: HostOptions,
  scope: Scope,
  domain: ReportedDomain,
  request: LocalRequest,
): Declaration {
  const { hostname, reason } = request;
  const unserved = networksOfNics(domain.nics).find((network) => !isForDhcp(network));
  if (unserved) throw notForDhcpError(unserved);
  const isClaim = request.runningFor !== undefined;
  const isCertainToRun = reason === 'recover' || request.force || isClaim;
  if (!isCertainToRun) refuseAwaited(options, domain);
  if (reason === 'link') return declarationOfLink(domain, vmOf(options, scope, domain));
  const situation = situationOf(options, scope, domain, request);
  if (isClaim) refuseAwaitedClaim(options, domain, situation);
  const terms = TERMS_BY_REASON[reason](options, scope, situation);
  const replace = followsConfiguration(options, situation) || undefined;
  const declaration = {
    ...situation.vm.subject,
    hostname,
    nics: nameNics(domain, situation.vm, reason),
    replace,
    ...terms,
  };
  if (isCertainToRun) return declaration;
  return {
    ...declaration,
    check: (address) => refuseUnmetPin(options.obstacles.site.pins, domain.local.name, address),
  };
}

/**
 * Whether the addresses that are configured statically in a starting guest replace its current allocations. They do not if a user entered
 * the VM's addresses, because a host must not release those.
 */
function followsConfiguration({ hosts }: HostOptions, { request, nics, existing, vm }: VmSituation): boolean {
  const isEntered = vm.joining.length > 0 || existing.some(({ allocation }) => outlivesDomain(allocation.attributes));
  if (request.reason !== 'start' || isEntered) return false;
  const requested = nics.flatMap(({ ips = [], ...nic }) => ips.map((ip) => ({ ...nic, ip })));
  const isConfigured = ({ ip, mac, resolved }: (typeof requested)[number]) =>
    resolved.some((network) => {
      const offset = network.offsetOf(ip);
      return offset !== undefined && isConfiguredFor(hosts, network, offset, mac);
    });
  return requested.length > 0 && requested.every(isConfigured);
}

/**
 * Returns the declaration that links a stopped domain. The domain is linked only if a user has assigned the VM to this host, because it
 * might otherwise be a forgotten copy of a guest on another host.
 */
function declarationOfLink({ id, local }: ReportedDomain, { subject, joining }: DomainVm): Declaration {
  const isEnteredHere = joining.some(({ allocation }) => allocation.attributes.host === local.name);
  return { ...(isEnteredHere ? subject : { vmId: id }), nics: [] };
}
