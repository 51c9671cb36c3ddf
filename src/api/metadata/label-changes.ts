// The command line and the console send `label_changes` through this file, so that it also takes effect on an older service,
// which can only replace all labels.
import { changeLabels, isMarkLabel, type LabelChanges, type Labeled, userLabelsOf } from '../../core/own-labels.ts';

interface LabelRequest {
  readonly label_changes?: LabelChanges | null | undefined;
}

/** Replaces `label_changes` with the `labels` that it leads to. @param current undefined for something new */
export function withWholeLabels<Request extends LabelRequest>(request: Request, current?: Labeled): Request {
  const { label_changes: labelChanges, ...rest } = request;
  if (!labelChanges) return request;
  // In `labels`, a mark is removed by an empty value, and stays if it is left out.
  const labels = Object.entries({ ...userLabelsOf(current), ...labelChanges })
    .filter(([key, value]) => value !== null || isMarkLabel(key))
    .map(([key, value]) => [key, value ?? ''] as const);
  return { ...rest, labels: Object.fromEntries(labels) } as unknown as Request;
}

/** Whether a response shows the changes of its request. An older service may have ignored them. */
export function showsLabelChanges({ label_changes: labelChanges }: LabelRequest, result: Labeled): boolean {
  if (!labelChanges) return true;
  const expected = changeLabels(result, { labelChanges });
  return Object.keys(labelChanges).every((key) => expected[key] === result?.labels?.[key]);
}

/** Sends a change. If the service refuses or ignores its `label_changes`, calls `instead`, which must send whole labels. */
export async function sendLabelChanges<Request extends LabelRequest, Result extends Labeled>(
  request: Request,
  send: (request: Request) => Promise<Result>,
  instead: () => Promise<Result>,
): Promise<Result> {
  try {
    const result = await send(request);
    if (showsLabelChanges(request, result)) return result;
  } catch (error) {
    const { details } = Object(error) as { readonly details?: { readonly field?: unknown } };
    if (details?.field !== 'label_changes') throw error;
  }
  return instead();
}

/** As {@link sendLabelChanges}, for a caller that merges the labels of an older service with those that `read` returns. */
export function updateWithLabels<Request extends LabelRequest, Result extends Labeled>(
  request: Request,
  send: (request: Request) => Promise<Result>,
  read: () => Promise<Labeled>,
): Promise<Result> {
  return sendLabelChanges(request, send, async () => send(withWholeLabels(request, await read())));
}
