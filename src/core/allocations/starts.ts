/*
 * Two hosts may each have a VM with the ID 100. A start therefore marks its allocation with `running_since`, and until that host reports
 * the stop, a start on another host is refused. A VM that has a UUID needs no mark, because two VMs never share one by accident.
 */
import { PoolError } from '../../base/errors.ts';
import { isUuid } from '../../base/uuid.ts';
import type { CoreState } from '../engine/state.ts';
import { realmOf } from '../engine/scope/caller-realm.ts';
import type { Scope } from '../engine/scope/scope.ts';
import { addressesWithId } from '../engine/scope/vm-identity.ts';
import { markOf, type MarksChange } from '../own-labels.ts';
import type { Attributes } from '../pool/allocation/attributes.ts';
import { hostChange, isOnHost } from '../pool/decide/host.ts';
import type { RequestedAllocation, RequestPart } from './request-types.ts';

/**
 * Checks that a request may take its VM from another host, and adds the mark if it is a start.
 *
 * @param at the time of the request, in milliseconds since 1970
 * @throws PoolError `host_mismatch`
 */
export function admitStart(core: CoreState, requested: RequestPart, at: number): RequestPart {
  const part = withHookMarks(requested);
  const { network, request, scope } = part;
  const { owner, report, takesOver, start } = request;
  if (takesOver !== false && start === undefined) return part;

  const stored = network.byOwner(owner)?.attributes ?? {};
  const other = stored.migrating_to ?? stored.host;
  if (takesOver === false && other !== undefined && other !== report?.host) throw otherHostError(owner.vm_id, stored);
  if (start === undefined || !scope || !report) return part;
  if (stored.floating || stored.linked_uuid !== undefined || isUuid(owner.vm_id)) return part;

  const isElsewhere = stored.host !== undefined && !isOnHost(stored, report.host);
  const isMeantToMove = takesOver === true || report.migrating !== undefined;
  if (isElsewhere && !isMeantToMove && runsOnItsHost(core, scope, owner.vm_id, stored, at)) {
    throw otherHostError(owner.vm_id, stored);
  }

  if (start === 'unmarked') return part;
  const running_since = !isElsewhere && isMarked(core, scope, stored) ? stored.running_since : at;
  return { ...part, request: { ...request, attributes: { ...request.attributes, running_since } } };
}

/** Marks an address that the hook chooses, until a user asks for it by name. A start on the VM's own host ends its stop. */
function withHookMarks(part: RequestPart): RequestPart {
  const { network, request } = part;
  const { attributes, isOfHook, start, ip, report } = request;
  if (start === 'unmarked' || (start ?? ip) === undefined) return part;

  const stored = network.byOwner(request.owner)?.attributes;
  let marks: MarksChange;
  if (!stored) {
    if (!isOfHook) return part;
    marks = { byHook: 'allocated' };
  } else if (start === undefined) {
    if (!markOf(stored.meta, 'byHook')) return part;
    marks = { byHook: 'kept' };
  } else {
    if (!markOf(stored.meta, 'isStopped') || hostChange(stored, report).host === undefined) return part;
    marks = { isStopped: null };
  }

  const meta = { ...attributes.meta, marks: { ...attributes.meta?.marks, ...marks } };
  return { ...part, request: { ...request, attributes: { ...attributes, meta } } };
}

/** A VM that has an address must start even if the disk is full. It then does so without the mark. */
export async function evenIfFull<T>(
  requests: readonly RequestedAllocation[],
  commit: (requests: readonly RequestedAllocation[]) => Promise<T>,
): Promise<T> {
  try {
    return await commit(requests);
  } catch (error) {
    if (!(error instanceof PoolError) || error.code !== 'storage_full' || !requests[0]?.start) throw error;
    return commit(requests.map((request) => ({ ...request, start: 'unmarked' })));
  }
}

/** An address that was added after the start has no mark, but it would take the VM's other addresses along. */
function runsOnItsHost(core: CoreState, scope: Scope, vmId: string, { host }: Attributes, at: number): boolean {
  return addressesWithId(core, scope, vmId, at).some(
    ({ allocation: { attributes } }) => attributes.host === host && isMarked(core, scope, attributes),
  );
}

/** A mark from before a loss does not count, because the stop may be among what was lost. Nor does one from before its host was retired. */
function isMarked({ roster }: CoreState, scope: Scope, { running_since, host = '' }: Attributes): boolean {
  if (running_since === undefined || running_since <= (roster.retiredAt(host) ?? -Infinity)) return false;
  return running_since >= (roster.lostAt(realmOf(scope)) ?? -Infinity);
}

function otherHostError(vm_id: string, { host, migrating_to }: Attributes): PoolError {
  const other = migrating_to ?? host;
  const state = migrating_to === undefined ? 'runs on' : 'is migrating to';
  const text = `${vm_id} ${state} host ${String(other)}: use another ID, or send "take_over": true once it has stopped there`;
  return new PoolError('host_mismatch', text, { field: 'take_over', vm_id, host: other });
}
