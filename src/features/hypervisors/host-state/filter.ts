import type { InstallationOrigin } from '../../../core/installation/events.ts';

/** Traffic from a guest that violates the rules of its host's port filter. */
export interface StoredFilterFinding {
  readonly vm_id: string;
  /** `server`: DHCP offers or router advertisements. */
  readonly kind: 'address' | 'mac' | 'server';
  readonly vrf: string;
  readonly mac: string;
  readonly ip?: string;
  readonly blocked: boolean;
  /** Whether the guest has sent no such packet for a while. */
  readonly past?: true;
}

/** A host has reported a new finding. The event changes no state: it is for the audit log. */
export interface FilterTriggered extends InstallationOrigin {
  readonly type: 'filter_triggered';
  /** The host. */
  readonly name: string;
  readonly vm_id: string;
  /** The address or MAC that the guest has used. Absent for DHCP offers and router advertisements. */
  readonly used?: string;
  /** The ID of the VM to which that address or MAC belongs. */
  readonly owner?: string;
  readonly blocked: boolean;
  readonly text: string;
}

export interface ExemptionEvent extends InstallationOrigin {
  readonly type: 'filter_exemption_added' | 'filter_exemption_removed';
  /** The UUID of a domain in lower case, or the ID under which a user has entered its VM. */
  readonly name: string;
}

export const EXEMPTION_TYPES: readonly ExemptionEvent['type'][] = [
  'filter_exemption_added',
  'filter_exemption_removed',
];

export function isExemptionEvent(event: { readonly type: string }): event is ExemptionEvent {
  return (EXEMPTION_TYPES as readonly string[]).includes(event.type);
}
