// Finds the VM that a domain (a guest, as its hypervisor knows it) stands for: the VM with the domain's ID, or the VM to which the
// domain is or will be linked.
import { PoolError } from '../../../base/errors.ts';
import { isOfGuest } from '../../../core/pool/owner/link.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import { foldVm } from '../../../base/uuid.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Declaration } from '../vms/declaration.ts';
import { isLinked } from '../vms/vm.ts';
import { linkCandidatesOf } from './clones.ts';
import { networksOfNics, type ReportedDomain } from './domain.ts';
import { allocationsToLink, type MacMatch, matchesOf, refuseOtherHost } from './linking.ts';
import { addressesToClaim, vmIdFor } from './unowned.ts';
import type { HostOptions } from './options.ts';

export interface DomainVm {
  /** The VM ID and the link to use in the declaration. */
  readonly subject: Pick<Declaration, 'vmId' | 'link'>;
  /** The domain's allocations after this request, apart from new addresses. Allocations on other hosts are included. */
  readonly allocations: readonly LocatedAllocation[];
  /** The allocations that this request links to the domain. */
  readonly joining: readonly LocatedAllocation[];
  /** The domain's allocations that this request releases, because the link replaces them; see clones.ts. */
  readonly superseded: readonly LocatedAllocation[];
  /** The addresses without an owner that this request gives to the VM. */
  readonly claims: readonly MacMatch[];
  /** For a linked VM, all allocations under the ID that the user entered, including those of NICs that the domain has lost. */
  readonly entered: readonly LocatedAllocation[];
}

/** @throws PoolError `host_mismatch`, `mac_taken` */
export function vmOf(options: HostOptions, scope: Scope, domain: ReportedDomain): DomainVm {
  const former = ownAllocationsOf(options, scope, domain);
  const { matches, superseded } = linkCandidatesOf(options, scope, domain, former);
  const own = former.filter((each) => !superseded.includes(each));
  const joining = allocationsToLink(options, scope, domain, own, matches);
  const allocations = [...own, ...joining];
  const claims = addressesToClaim(domain);
  if (!domain.isRestored) refuseOtherHost(options, domain, claims, claims);
  const vmId =
    (joining[0] ?? own.find(isLinked))?.allocation.vm_id ?? (claims[0] && vmIdFor(options, scope, claims[0]));
  const found = { allocations, joining, superseded, claims };
  if (vmId === undefined) return { subject: { vmId: domain.id }, ...found, entered: [] };
  const entered = inRealmsOf(options, domain, options.finder.onAnyHost(scope, { vmId }));
  refuseNamesake(options, own.length > 0 ? own : joining, entered);
  return { subject: { vmId, link: { uuid: foldVm(domain.id), allocations, superseded } }, ...found, entered };
}

/** Filters `all` to the allocations that are in the same realm as one of the domain's NICs. */
export function inRealmsOf(
  { realms }: HostOptions,
  { nics }: ReportedDomain,
  all: readonly LocatedAllocation[],
): LocatedAllocation[] {
  const keys = networksOfNics(nics).map((network) => realms.keyOf(network));
  return all.filter(({ network }) => keys.includes(realms.keyOf(network)));
}

/**
 * Returns the allocations that a domain already has. Allocations with the same ID in another tenant's networks belong to another VM, and
 * are left out unless the host already serves them to this domain.
 */
function ownAllocationsOf(options: HostOptions, scope: Scope, domain: ReportedDomain): LocatedAllocation[] {
  const { finder, realms } = options;
  const { id, local, nics } = domain;
  const networks = [...networksOfNics(nics), ...local.allocationsOf(id).map(({ network }) => network)];
  const tenants = networks.map((network) => realms.tenantOf(network));
  const found = finder
    .onAnyHost(scope, { vmId: id })
    .filter(({ network }) => tenants.includes(realms.tenantOf(network)));
  // A VM may be stored under this domain's UUID but be linked to another domain. This domain can then take the link back by force, on the
  // same terms as any other domain.
  const isReturning = domain.force && matchesOf(scope, domain).some(({ allocation }) => isSameVm(allocation.vm_id, id));
  if (!isReturning) refuseUserId(domain, inRealmsOf(options, domain, found));
  return found.filter(({ allocation }) => isOfGuest(allocation, id));
}

/**
 * Refuses a report of a linked VM under the ID that the user entered, because hosts must know it only by its UUID. Otherwise, an agent
 * that served the VM before it was linked would register it again under that ID.
 *
 * @param all the allocations that were found under the reported ID
 *
 * @throws PoolError `host_mismatch`
 */
function refuseUserId({ id, local }: ReportedDomain, all: readonly LocatedAllocation[]): void {
  const linked = all.find((each) => isLinked(each) && !isOfGuest(each.allocation, id))?.allocation;
  if (!linked) return;
  const text = `${id} is linked to a guest: report the VM under the UUID of that guest`;
  throw new PoolError('host_mismatch', text, { field: 'vm_id', vm_id: id, host: linked.attributes.host ?? local.name });
}

/**
 * Refuses a link that would extend to another tenant's VM with the same ID. That can happen because tenants choose IDs independently.
 *
 * @param linked the allocations of the domain's VM
 * @param namesakes the allocations with that VM's ID in the realms of the reported NICs
 * @throws PoolError `host_mismatch`
 */
function refuseNamesake(
  { realms }: HostOptions,
  linked: readonly LocatedAllocation[],
  namesakes: readonly LocatedAllocation[],
): void {
  const tenants = linked.flatMap(({ network }) => realms.tenantOf(network) ?? []);
  const other = namesakes.find(({ network }) => {
    const tenant = realms.tenantOf(network);
    return tenant !== undefined && tenants.length > 0 && !tenants.includes(tenant);
  });
  if (!other) return;
  const text = `Another VM has the ID ${other.allocation.vm_id} in ${other.network.cidrText}: enter one of the two under another ID`;
  throw new PoolError('host_mismatch', text, { field: 'vm_id' });
}
