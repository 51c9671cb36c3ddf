import { PoolError } from '../../../base/errors.ts';
import { dnsName, isInDomain } from '../../../base/net/host-name.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { PoolEvent } from '../../pool/events/events.ts';
import { isLimited, type Scope } from './scope.ts';
import type { CoreState } from '../state.ts';

/**
 * Keeps a limited caller from choosing a DNS domain that overlaps another tenant's domain. Each DNS server serves one VRF, so only the
 * networks in the same VRF are compared. Networks without a tenant are treated as one more tenant.
 *
 * @throws PoolError `forbidden`
 */
export function refuseForeignDomains(options: CoreState, scope: Scope, events: readonly PoolEvent[]): void {
  if (!isLimited(scope)) return;
  for (const event of events) {
    if (event.type === 'network_added' || event.type === 'network_updated') {
      refuseOverlap(options, event.network, event.vrf, event.meta?.domain);
    }
    if (event.type === 'networks_reshaped') {
      for (const { meta } of event.parts) {
        refuseOverlap(options, event.network, event.to_vrf ?? event.vrf, meta?.domain);
      }
    }
  }
}

function refuseOverlap({ pool, tenants }: CoreState, id: string, vrf = DEFAULT_VRF, text?: string): void {
  const domain = dnsName(text);
  if (domain === undefined || tenants.ownerOf(vrf) !== undefined) return;
  const tenant = tenants.nameOf({ id, vrf });
  const own = new Set<string>();
  const foreign = new Set<string>();
  // oxlint-disable-next-line ippool/no-unfiltered-vrf -- a domain must not overlap those of hidden networks either
  for (const network of pool.inVrf(vrf)) {
    const each = dnsName(network.settings.meta?.domain);
    if (each !== undefined) (tenants.nameOf(network) === tenant ? own : foreign).add(each);
  }
  // Allow a domain that the tenant already uses, even if it overlaps another tenant's domain, because it changes nobody's DNS names.
  if (own.has(domain)) return;
  // Also allow a subdomain of one of the tenant's own domains, even if that parent domain lies inside another tenant's domain.
  const isInOwnPartOf = (other: string) =>
    [...own].some((each) => each !== other && isInDomain(each, other) && isInDomain(domain, each));
  const overlaps = (other: string) => isInDomain(other, domain) || (isInDomain(domain, other) && !isInOwnPartOf(other));
  if (![...foreign].some(overlaps)) return;
  const message = `The DNS domain ${domain} is equal to, inside, or above a DNS domain of another tenant in the VRF ${vrf}: choose another, or ask an admin to set it`;
  throw new PoolError('forbidden', message, { field: 'domain' });
}
