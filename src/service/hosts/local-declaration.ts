import type { Scope } from '../core/scope.ts';
import type { Declaration } from '../vms/declaration.ts';
import { hasUniqueMacs, sharedMacsError } from './bindings.ts';
import { type Domain, type LocalRequest, networksOfNics } from './domain.ts';
import { type DomainVm, vmOf } from './domain-vm.ts';
import { nameNics } from './nic-names.ts';
import { termsOfRecovery } from './recovery-terms.ts';
import { type LocalDeclarationOptions, situationOf } from './situation.ts';
import { refuseAwaited, termsOfAttachment, termsOfMigration, termsOfStart } from './start-terms.ts';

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
  options: LocalDeclarationOptions,
  scope: Scope,
  domain: Domain,
  request: LocalRequest,
): Declaration {
  const { hostname, reason } = request;
  const lax = networksOfNics(domain.nics).find((network) => !hasUniqueMacs(network));
  if (lax) throw sharedMacsError(lax);
  if (reason !== 'recover' && !request.force) refuseAwaited(options.hosts, domain);
  if (reason === 'link') return declarationOfLink(domain, vmOf(options, scope, domain));
  const situation = situationOf(options, scope, domain, request);
  const terms = TERMS_BY_REASON[reason](options, scope, situation);
  return { ...situation.vm.subject, hostname, nics: nameNics(domain, situation.vm, reason), ...terms };
}

/** A stopped domain may be a forgotten copy of a guest on another host, so it is linked only if a user has named this host. */
function declarationOfLink({ id, local }: Domain, { subject, joining }: DomainVm): Declaration {
  const isEnteredHere = joining.some(({ allocation }) => allocation.attributes.host === local.name);
  return { ...(isEnteredHere ? subject : { vmId: id }), nics: [] };
}
