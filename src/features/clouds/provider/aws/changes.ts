import { tryParseJson } from '../../../../base/try-parse-json.ts';
import { loadSqs } from './sdk.ts';
import type { AwsSession } from './session.ts';
import type { AwsSettings } from './settings.ts';

/** The fields of an EventBridge event that ippool reads. */
interface Event {
  readonly account?: unknown;
}

/**
 * Waits up to 20 seconds for events in the queue, and deletes them. Events are only hints, so it does no harm if a crash loses one.
 *
 * @returns the keys of the affected accounts
 */
export async function receiveChanges(
  session: AwsSession,
  { url: QueueUrl, region }: NonNullable<AwsSettings['queue']>,
  signal: AbortSignal,
): Promise<string[]> {
  const { SQS } = loadSqs();
  // Without `useQueueUrlAsEndpoint: false`, the SDK sends to the host in the queue's URL, and ignores an endpoint set in the environment.
  const sqs = new SQS({ ...(await session.own(region)), useQueueUrlAsEndpoint: false });
  const { Messages = [] } = await session.call('sqs:ReceiveMessage', QueueUrl, signal, (options) =>
    sqs.receiveMessage({ QueueUrl, MaxNumberOfMessages: 10, WaitTimeSeconds: 20 }, options),
  );
  if (Messages.length === 0) return [];
  const Entries = Messages.map(({ ReceiptHandle }, index) => ({ Id: String(index), ReceiptHandle }));
  await session.call('sqs:DeleteMessageBatch', QueueUrl, signal, (options) =>
    sqs.deleteMessageBatch({ QueueUrl, Entries }, options),
  );
  const accounts = Messages.flatMap(({ Body = '' }) => {
    const { account } = (tryParseJson(Body) ?? {}) as Event;
    return typeof account === 'string' && /^\d{12}$/.test(account) ? `aws:${account}` : [];
  });
  return [...new Set(accounts)];
}
