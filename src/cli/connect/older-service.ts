// During a rolling upgrade, a command may reach a service of 1.2.0, which takes only whole lists and records.
import { changeList } from '../../base/collections/list-change.ts';
import { PoolError } from '../../base/errors.ts';
import type { AllocationRequest, Client } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';

/** The fields that such a service refuses, or in an allocation ignores. */
const CHANGES = /^(?:nic|tag|alias|excluded|route|fixed_mac)_changes$/;

/** Of the earlier releases, only 1.2.0 is supported beside this one. */
export async function isOlderService(client: Client): Promise<boolean> {
  return (await client.health()).version === '1.2.0';
}

/** @throws PoolError `usage` if the error only means that the service is too old */
export async function refuseOlderService(client: Client, error: unknown): Promise<void> {
  if (!(error instanceof ApiError) || !CHANGES.test(String(error.details.field))) return;
  if (!(await isOlderService(client).catch(() => false))) return;
  const text =
    'The service is too old to change single items: upgrade it, or list all items to keep (for a VM, all NICs) with --only';
  throw new PoolError('usage', text, {}, error);
}

/** Allocates. An older service gets whole lists of tags and aliases, because a refusal could keep a VM from starting. */
export async function allocateWithChanges(client: Client, request: AllocationRequest, idempotencyKey?: string) {
  const send = (body: AllocationRequest) => client.allocations.create(body, { idempotencyKey });
  const { tag_changes, alias_changes, ...rest } = request;
  if (!(tag_changes ?? alias_changes) || !(await isOlderService(client))) return send(request);

  // Only a request that can be repeated may find allocations that already have such lists.
  const found = (rest.vm_id ?? idempotencyKey) === undefined ? [] : [await send(rest)].flat();
  const itemsOf = (list: 'tags' | 'aliases') => found.flatMap((each) => each[list] ?? []);
  return send({
    ...rest,
    ...(tag_changes && { tags: changeList(itemsOf('tags'), tag_changes) }),
    ...(alias_changes && { aliases: changeList(itemsOf('aliases'), alias_changes) }),
  });
}
