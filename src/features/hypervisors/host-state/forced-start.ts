import type { InstallationOrigin } from '../../../core/installation/events.ts';

/** An operator has forced the start of a VM. The event changes no state: it is for the audit log. */
export interface StartForced extends InstallationOrigin {
  readonly type: 'start_forced';
  /** The host. */
  readonly name: string;
  readonly vm_id: string;
  readonly hostname?: string;
  /** Milliseconds since 1970. After an outage, this is long before the event. */
  readonly started_at: number;
  /** The addresses that the guest got, or may have had in its memory. */
  readonly addresses: readonly string[];
  /** The addresses among `addresses` that belong to another owner. */
  readonly disputed: readonly string[];
  /** The host that ippool has recorded for the VM, if that is a different host. */
  readonly other_host?: string;
}
