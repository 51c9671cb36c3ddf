// During a rolling upgrade, a command may reach a service of 1.2.0, which takes only whole lists and records.
import { isDeepStrictEqual } from 'node:util';
import { changeList } from '../../base/collections/list-change.ts';
import { PoolError } from '../../base/errors.ts';
import type { AllocationRequest, Client, NetworkAllocation } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';

/** The fields that such a service refuses, or in an allocation ignores. */
const CHANGES = /^(?:nic|tag|alias|excluded|route|fixed_mac)_changes$/;

export async function isOlderService(client: Client): Promise<boolean> {
  return (await client.health()).version.startsWith('1.');
}

/** @throws PoolError `usage` if the error only means that the service is too old */
export async function refuseOlderService(client: Client, error: unknown): Promise<void> {
  if (!(error instanceof ApiError) || !CHANGES.test(String(error.details.field))) return;
  if (!(await isOlderService(client).catch(() => false))) return;
  const text =
    'The service is too old to change single items: upgrade it, or list all items to keep (for a VM, all NICs) with --only';
  throw new PoolError('usage', text, {}, error);
}

/** Allocates. If an older service has ignored the changes of tags and aliases, repeats the request with whole lists. */
export async function allocateWithChanges(client: Client, request: AllocationRequest, idempotencyKey?: string) {
  const send = (body: AllocationRequest) => client.allocations.create(body, { idempotencyKey });
  if (!(request.tag_changes ?? request.alias_changes)) return send(request);

  // A request that cannot be repeated makes new allocations, whose lists are empty.
  if ((request.vm_id ?? idempotencyKey) === undefined) return send(withWholeLists(request, []));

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

function withWholeLists(request: AllocationRequest, found: readonly NetworkAllocation[]): AllocationRequest {
  const { tag_changes, alias_changes, ...rest } = request;
  const itemsOf = (list: 'tags' | 'aliases') => found.flatMap((each) => each[list] ?? []);
  return {
    ...rest,
    ...(tag_changes && { tags: changeList(itemsOf('tags'), tag_changes) }),
    ...(alias_changes && { aliases: changeList(itemsOf('aliases'), alias_changes) }),
  };
}
