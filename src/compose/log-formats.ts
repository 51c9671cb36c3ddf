import { isAccessEvent } from '../access/reducer.ts';
import { isProviderEvent } from '../drift/observed/reducer.ts';
import { isProposalEvent } from '../drift/proposals/reducer.ts';
import { isDriftEvent } from '../drift/records/reducer.ts';
import { isPlanEvent } from '../plan/reducer.ts';
import type { AllocationMetadata, Metadata } from '../pool/metadata.ts';
import { isReshape } from '../pool/reshape-event.ts';
import type { DomainEvent } from '../store/reducers.ts';
import { isHostEvent } from '../system/hosts/reducer.ts';
import { isSystemEvent } from '../system/reducer.ts';

/** A node for format 8 would ignore these, and so give a guest other settings, or reject the event that has them. */
const METADATA_OF_9: ReadonlySet<string> = new Set<keyof (Metadata & AllocationMetadata)>([
  'gateway_on_link',
  'point_to_point',
  'fixed_macs',
  'search_domains',
  'ntp_servers',
  'dhcp_lease_seconds',
  'boot_server',
  'boot_file',
  'boot_file_uefi',
  'primary',
  'aliases',
  'ptr',
]);

/** The first format of a cluster's log that can hold an event; see {@link ../store/replicated/format.ts}. */
export function formatOfEvent(event: DomainEvent): number {
  if (event.type === 'guests_reported' || (isReshape(event) ? event.parts : [event]).some(hasMetadataOf9)) return 9;
  if (isHostEvent(event)) return 6;
  if (isProposalEvent(event)) return 5;
  if (isProviderEvent(event) || isDriftEvent(event)) return 4;
  if (isSystemEvent(event) || isPlanEvent(event) || isReshape(event)) return 3;
  return isAccessEvent(event) || event.type.startsWith('container_') ? 2 : 1;
}

function hasMetadataOf9(holder: object): boolean {
  return 'meta' in holder && Object.keys(holder.meta ?? {}).some((name) => METADATA_OF_9.has(name));
}
