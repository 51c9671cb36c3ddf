import type { AuditEntry, Event } from '../client/client.ts';

/** Converts an event to its audit log entry, which has the same ID. */
export function entryOf({ type, data, id, timestamp, resource, user, request_id }: Event): AuditEntry {
  return { id, timestamp, action: type, resource, user, request_id, details: data };
}
