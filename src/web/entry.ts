import type { AuditEntry, Event } from '../client/client.ts';

/** An event as an entry of the audit log, which has it under the same id. */
export function entryOf({ type, data, id, timestamp, resource, user, request_id }: Event): AuditEntry {
  return { id, timestamp, action: type, resource, user, request_id, details: data };
}
