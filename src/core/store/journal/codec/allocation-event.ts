import type { DomainEvent } from '../../reducers.ts';

/**
 * An event that gives one address to one VM. Nearly all events in a large data folder have this form, so the codec has a fast path for it.
 * All other events use JSON.parse and JSON.stringify.
 */
export interface AllocationEvent extends DomainEvent {
  readonly type: 'ip_allocated';
  readonly network: string;
  readonly ip: string;
  readonly vm_id: string;
  readonly nic: string;
  readonly at: number;
  readonly actor: string;
  readonly request_id: string;
  readonly hostname?: string;
  readonly requested?: true;
}
