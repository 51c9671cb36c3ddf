// During a rolling upgrade, a command may reach a service of 1.2.0, which takes only whole lists and records.
import { isDeepStrictEqual } from 'node:util';
import { changeList } from '../../base/collections/list-change.ts';
import { PoolError } from '../../base/errors.ts';
import type { AllocationRequest, Client, NetworkAllocation } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';

/** The fields and parameters that such a service refuses, or in an allocation ignores, each with what it cannot do and the remedy. */
const TOO_OLD: readonly (readonly [fields: RegExp, text: string])[] = [
  [
    /^(?:nic|tag|alias|excluded|route|fixed_mac)_changes$/,
    'change single items: upgrade it, or list all items to keep (for a VM, all NICs) with --only',
  ],
  [/^(?:merge|region_changes)$/, 'keep the omitted values: upgrade it, or give all values with --only'],
];

export async function isOlderService(client: Client): Promise<boolean> {
  return (await client.health()).version.startsWith('1.');
}

/** @throws PoolError `usage` if the error only means that the service is too old */
export async function refuseOlderService(client: Client, error: unknown): Promise<void> {
  const field = error instanceof ApiError ? String(error.details.field) : '';
  const [, text] = TOO_OLD.find(([fields]) => fields.test(field)) ?? [];
  if (text === undefined || !(await isOlderService(client).catch(() => false))) return;
  throw new PoolError('usage', `The service is too old to ${text}`, {}, error);
}

/** Makes a call in the way of 1.2.0, if the service is that old and has refused a field for it. */
export function orForOlderService<T>(client: Client, call: Promise<T>, olderCall: () => Promise<T>): Promise<T> {
  return call.catch(async (error: unknown) => {
    const isRefused = error instanceof ApiError && error.code === 'invalid_request';
    if (!isRefused || !(await isOlderService(client).catch(() => false))) throw error;
    return olderCall();
  });
}

/** Allocates. If an older service has ignored the changes of tags and aliases, repeats the request with whole lists. */
export async function allocateWithChanges(client: Client, request: AllocationRequest, idempotencyKey?: string) {
  const send = (body: AllocationRequest) => client.allocations.create(body, { idempotencyKey });
  if (!(request.tag_changes ?? request.alias_changes)) return send(request);

  const response = await send(request);
  const found = [response].flat();
  const isApplied = found.every(({ tags, aliases = [] }) =>
    isDeepStrictEqual(
      [changeList(tags, request.tag_changes ?? {}), changeList(aliases, request.alias_changes ?? {})],
      [tags, aliases],
    ),
  );
  return isApplied || !(await isOlderService(client)) ? response : send(withWholeLists(request, found));
}

/** Replaces the changes of tags and aliases with the lists that result for these allocations. */
export function withWholeLists(request: AllocationRequest, found: readonly NetworkAllocation[]): AllocationRequest {
  const { tag_changes, alias_changes, ...rest } = request;
  const itemsOf = (list: 'tags' | 'aliases') => found.flatMap((each) => each[list] ?? []);
  return {
    ...rest,
    ...(tag_changes && { tags: changeList(itemsOf('tags'), tag_changes) }),
    ...(alias_changes && { aliases: changeList(itemsOf('aliases'), alias_changes) }),
  };
}
