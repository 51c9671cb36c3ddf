import type { Failure } from '../failure.ts';
import { type Exchange, isSuccess } from '../history.ts';
import type { Json } from '../node.ts';
import type { Told } from '../operations/operation.ts';
import { isOfVm, isSameVm, Ledger, overlaps, type Tenure } from './ledger.ts';
import type { Stored } from './stored.ts';

const CHANGES_OWNER = ['ip_allocated', 'ip_adopted', 'ip_released'];
/** These routes take several commits, so they may stop halfway if their error has `is_incomplete`. */
const MAY_BE_INCOMPLETE = new Set<Exchange['route']>([
  'DELETE /api/v1/networks/{network}',
  'POST /api/v1/networks/{network}/restore',
  'POST /api/v1/import',
]);

/**
 * Compares what the clients were told with the log. Each grant must be true at some point of the log between its request and its
 * response, and no address has two owners at any point. Together, these mean that no two clients had one address at the same time.
 */
export function checkPromises(exchanges: readonly Exchange[], { log, state }: Stored): Failure[] {
  const ledger = new Ledger(log);
  const caused = new Map<string, number[]>(exchanges.map(({ id }) => [id, []]));
  for (const [index, event] of log.entries()) caused.get(event.request_id)?.push(index);
  const failures = [...ledger.failures, ...checkKept(ledger, state)];
  for (const exchange of exchanges) {
    const events = caused.get(exchange.id)!.map((index) => log[index]);
    failures.push(...checkEffects(exchange, events));
    if (exchange.route === 'POST /api/v1/reconcile') failures.push(...checkCompleteList(exchange, events));
    if (exchange.granted.length > 0) {
      failures.push(...checkGrants(exchange, windowOf(exchange, exchanges, caused), ledger));
    }
  }
  return failures;
}

/** The part of the log in which a request took effect: after the changes that were answered before it, and before those sent after it. */
function windowOf(exchange: Exchange, all: readonly Exchange[], caused: ReadonlyMap<string, number[]>) {
  let after = -1;
  let before = Infinity;
  for (const other of all) {
    // Only the first event counts, because a request may start background work that carries its ID.
    const [first] = caused.get(other.id)!;
    if (first === undefined) continue;
    if (other.answered < exchange.sent && isSuccess(other)) after = Math.max(after, first);
    if (other.sent > exchange.answered) before = Math.min(before, first);
  }
  return { after, before };
}

function checkGrants({ id, granted }: Exchange, { after, before }: ReturnType<typeof windowOf>, { tenures }: Ledger) {
  const isTrue = (told: Told) =>
    tenures.some((each) => each.from < before && each.until > after && matches(told, each));
  return granted
    .filter((told) => !isTrue(told))
    .map(({ ip, vm_id }): Failure => {
      const problem = `${ip} was granted to "${vm_id ?? ''}", but the log does not have that grant at the time of the request`;
      return { kind: 'lost', problem, requests: [id], ip };
    });
}

function matches({ ip, vrf, vm_id, expires_at }: Told, { event, ...tenure }: Tenure): boolean {
  return (
    overlaps({ ip }, event) &&
    (vrf === undefined || vrf === tenure.vrf) &&
    (vm_id === undefined || isOfVm(event, vm_id)) &&
    (expires_at === undefined || (expires_at === null ? undefined : Date.parse(expires_at)) === event.expires_at)
  );
}

/** A request released what it reported and nothing of other VMs, and a refused request changed no owner unless it says so. */
export function checkEffects(
  { id, route, status, body, released, onlyOf }: Exchange,
  events: readonly Json[],
): Failure[] {
  const failures: Failure[] = [];
  const fail = (kind: Failure['kind'], ip: string, problem: string) =>
    failures.push({ kind, problem, requests: [id], ip });
  const releases = events.filter(({ type }) => type === 'ip_released');
  for (const { ip, vm_id = null } of released) {
    if (!releases.some((event) => overlaps({ ip }, event) && isOfVm(event, vm_id))) {
      fail('lost', ip, `the release of ${ip} was acknowledged, but is not in the log`);
    }
  }
  for (const event of releases) {
    const { ip, vm_id, reason } = event;
    if (onlyOf !== undefined && reason === undefined && !isOfVm(event, onlyOf)) {
      fail('lost', ip, `a request for "${onlyOf}" released ${ip} of "${vm_id}"`);
    }
  }
  // The entries of a list repair the pool even if its clean-up is refused, and a hook's files even if its start is.
  const repairs = ['POST /api/v1/reconcile', 'POST /api/v1/hook/start', 'POST /cni/v2/ADD'].includes(route);
  const isRepair = (type: string) => repairs && type === 'ip_allocated';
  const change = events.find(
    ({ type, reason }) => CHANGES_OWNER.includes(type) && reason !== 'expired' && !isRepair(type),
  );
  const isExcused = MAY_BE_INCOMPLETE.has(route) && body?.details?.is_incomplete === true;
  if (change && status >= 400 && status < 500 && !isExcused) {
    fail('half applied', change.ip, `the request got ${status}, but stored ${change.type} for ${change.ip}`);
  }
  return failures;
}

/** A complete list marks and releases only the unlisted VMs of its host, and no address that another program releases. */
function checkCompleteList({ id, requestBody }: Exchange, events: readonly Json[]): Failure[] {
  const { complete, host, live } = requestBody as Json;
  const isProtected = (event: Json) =>
    event.host !== host ||
    live.some((entry: Json) => isOfVm(event, entry.vm_id ?? entry)) ||
    (event.epoch ?? event.linked_uuid ?? event.lifetime) !== undefined ||
    Object.keys(event.meta?.labels ?? {}).some((label) => /^ippool\/cni\.|^ovn\/reference/.test(label));
  return events
    .filter((event) => complete && (event.reason === 'reconciled' || event.before?.missing_since === null))
    .filter(isProtected)
    .map(({ type, ip, vm_id }) => {
      const problem = `a complete list of ${host} stored ${type} for ${ip} of "${vm_id}", which it should have skipped`;
      return { kind: 'lost', problem, requests: [id], ip };
    });
}

/** What nobody has released is still allocated. */
function checkKept({ open }: Ledger, state: readonly Json[]): Failure[] {
  const allocated = state.filter(({ type }) => type === 'ip_allocated');
  const isKept = ({ event, vrf }: Tenure) =>
    allocated.some(
      (each) => each.ip === event.ip && (each.vrf ?? 'default') === vrf && isSameVm(each.vm_id, event.vm_id),
    );
  return [...open]
    .filter((tenure) => !isKept(tenure))
    .map(({ event: { ip, vm_id, request_id } }) => {
      const problem = `"${vm_id}" no longer has ${ip}, although nothing released it`;
      return { kind: 'lost', problem, requests: [request_id], ip };
    });
}
