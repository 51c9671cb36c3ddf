import { tryParseJson } from '../../../../base/try-parse-json.ts';
import type { GcpApi } from './api.ts';

interface PullResponse {
  readonly receivedMessages?: readonly { readonly ackId: string; readonly message?: { readonly data?: string } }[];
}

/** The fields of a Cloud Audit Logs entry that ippool reads. */
interface LogEntry {
  readonly resource?: { readonly labels?: { readonly project_id?: unknown } };
}

/**
 * Waits up to 20 seconds for entries of the audit log, and acknowledges them.
 *
 * @returns the keys of the projects that they are about
 */
export async function pullChanges(api: GcpApi, subscription: string, signal: AbortSignal): Promise<string[]> {
  const response = await api.subscription(subscription, 'pull', { maxMessages: 100 }, signal);
  const { receivedMessages = [] } = (response ?? {}) as PullResponse;
  if (receivedMessages.length === 0) return [];
  const ackIds = receivedMessages.map(({ ackId }) => ackId);
  await api.subscription(subscription, 'acknowledge', { ackIds }, signal);
  const projects = receivedMessages.flatMap(({ message }) => {
    const entry = (tryParseJson(Buffer.from(message?.data ?? '', 'base64').toString()) ?? {}) as LogEntry;
    const project = entry.resource?.labels?.project_id;
    return typeof project === 'string' ? `gcp:${project}` : [];
  });
  return [...new Set(projects)];
}
