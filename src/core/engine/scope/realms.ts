import type { TenantTable } from '../../access/tenant-table.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Network } from '../../pool/network/network.ts';

interface InNetwork {
  readonly network: Network;
}

/**
 * A realm is the set of networks in one VRF that belong to the same tenant, or to no tenant. Tenants choose VM IDs independently, so the
 * same ID in another realm may be another VM.
 */
export class Realms {
  readonly #tenants: TenantTable;

  constructor(tenants: TenantTable) {
    this.#tenants = tenants;
  }

  keyOf(network: Network): string {
    return `${network.vrf} ${this.tenantOf(network) ?? ''}`;
  }

  tenantOf(network: Network): string | undefined {
    return this.#tenants.nameOf(network);
  }

  /** Returns the distinct keys of the realms that these items are in. */
  of(all: readonly InNetwork[]): string[] {
    return [...new Set(all.map(({ network }) => this.keyOf(network)))];
  }
}

/**
 * The error for a release that may concern several VMs. It names no tenant, because a token may see a network but not its tenant.
 *
 * @param remedy what to do if they are one VM
 */
export function severalRealmsError(vm_id: string, all: readonly InNetwork[], remedy: string): PoolError {
  const vrfs = [...new Set(all.map(({ network }) => network.vrf))];
  const otherwise = `If it is one VM, ${remedy}`;
  if (vrfs.length > 1) {
    const text = `${vm_id} may be a different VM in each of the VRFs ${vrfs.join(', ')}: set vrf to change only one. ${otherwise}`;
    return new PoolError('ambiguous_vrf', text, { field: 'vrf', vm_id, vrfs });
  }
  const networks = [...new Set(all.map(({ network }) => network.cidrText))];
  const text =
    `${vm_id} may be several VMs, because the networks ${networks.join(', ')} do not belong to the same tenant: ` +
    `to change only one, use a token that is limited to its tenant or its networks. ${otherwise}`;
  return new PoolError('ambiguous_vrf', text, { field: 'vm_id', vm_id, vrfs, networks });
}
