import type { Claim, EncodedAddress } from '../../../core/claim.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { AllocationIds, parseAllocationId } from '../../../core/pool/allocation/allocation-id.ts';
import { creatorOf } from '../../../core/pool/network/creator.ts';
import type { Attributes, PoolEvent } from '../../../core/pool/events/events.ts';
import { isPoolEvent } from '../../../core/pool/reducer.ts';
import { networkStatusOf } from '../../../core/pool/network/network-status.ts';
import { spellingsOf } from '../../../core/pool/owner/normalize.ts';
import { foldVm } from '../../../base/uuid.ts';
import { isInstallationEvent } from '../../../core/installation/reducer.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';
import type { CommitUnit } from '../log/record.ts';

/** Encodes units as JSON for the SQL functions that test and apply them; see {@link ./rule.sql.ts}. */
export function unitsText(units: readonly CommitUnit[]): string {
  const ids = new AllocationIds();
  const all = units.map(({ on, claims, changes, events }) => [
    on,
    claims.flatMap((claim) => claimOf(claim, ids)),
    changes,
    eventRowsOf(events, ids),
  ]);
  return jsonText(all);
}

/** Encodes past events as rows of the `history` table in JSON. */
export function pastText(events: readonly DomainEvent[]): string {
  return jsonText(eventRowsOf(events, new AllocationIds()));
}

function eventRowsOf(events: readonly DomainEvent[], ids: AllocationIds): object[] {
  return events.flatMap((event): object[] => {
    // Events outside the pool's family affect only the `account` and `history` tables.
    if (!isPoolEvent(event)) {
      return [{ type: event.type, at: timeOf(event.at), actor: event.actor, ...accountOf(event) }];
    }
    return 'network' in event ? [rowOf(event, ids)] : [];
  });
}

/** Encodes snapshot events as table rows in JSON, grouped by event type. */
export function rowsText(events: readonly DomainEvent[]): string {
  if (events.length === 0) return '{}';
  const ids = new AllocationIds();
  const rowsOf = (type: PoolEvent['type']) =>
    events.flatMap((event) => (event.type === type && isPoolEvent(event) ? [rowOf(event, ids)] : []));
  const types = ['network_added', 'container_added', 'reservation_added', 'ip_allocated'] as const;
  const accounts = events.filter(({ type }) => type === 'account_set').map(accountOf);
  return jsonText({ ...Object.fromEntries(types.map((type) => [type, rowsOf(type)])), account_set: accounts });
}

/** Returns the columns for an account event. Other events give an empty object, because they may contain secrets. */
function accountOf(event: DomainEvent): object {
  if (!isInstallationEvent(event)) return {};
  if (event.type === 'account_removed') return { key: event.account };
  if (event.type !== 'account_set') return {};
  const { account: key, at, created_at = at, type: _, actor: __, request_id: ___, ...facts } = event;
  return { key, ...facts, created_at: timeOf(created_at), updated_at: timeOf(at) };
}

/**
 * Encodes JSON for PostgreSQL, which accepts neither NUL nor unpaired surrogates. Each of those becomes U+FFFD followed by its hex digits,
 * and a literal U+FFFD is doubled.
 */
function jsonText(value: unknown): string {
  return JSON.stringify(value)
    .replaceAll('\ufffd', '\ufffd\ufffd')
    .replaceAll(/\\(?:u(0000|d[89a-f]..)|.)/g, (text, digits?: string) => (digits ? `\ufffd${digits}` : text));
}

/** Whether the units are independent: each only allocates one address to a VM, and no two share an address or a VM. */
export function areApart(units: readonly CommitUnit[]): boolean {
  const seen = new Set<string>();
  for (const { claims, changes, events } of units) {
    const [event, second] = events;
    if (changes.length > 0) return false; // each unit may then depend on the previous one
    if (event?.type !== 'ip_allocated' || second || event.end_ip !== undefined || !event.vm_id) return false;
    const { network = '', ip = '', vm_id } = event;
    if (claims.map(([kind]) => kind).join() !== 'same,take,own' || claims[2]?.[1] !== `owner/${network}`) return false;
    seen.add(`${ip} ${network}`).add(foldVm(vm_id));
  }
  return seen.size === 2 * units.length;
}

/** Encodes a claim for SQL. `count` claims are dropped, because no state defines a limit for a counter. */
function claimOf(claim: Claim, ids: AllocationIds): readonly (readonly string[])[] {
  switch (claim[0]) {
    case 'count':
      return [];
    case 'same':
      return [claim];
    case 'own':
      return [ownOf(claim[1], claim[2], ids)];
    default: {
      const [kind, network, first, last = first] = claim;
      return [[kind, network, addressOf(first), addressOf(last)]];
    }
  }
}

function ownOf(space: string, key: string, ids: AllocationIds): readonly string[] {
  if (space === 'network') return ['own network', key];
  if (space === 'id') {
    const derived = parseAllocationId(key);
    return ['own id', key, ...(derived ? [ids.ofDerived(derived), derived.vrf, derived.ip] : [])];
  }
  const [what, network = ''] = space.split(/\/(.*)/s);
  const [first = '', second = ''] = key.split('\0');
  if (what === 'mac') return ['own mac', network, first, ...spellingsOf(second)];
  if (what !== 'owner') return ['own']; // a claim on an unknown space never holds
  return first === '' ? ['own key', network, second] : ['own vm', network, second, ...spellingsOf(first)];
}

/** Returns an event's fields together with the computed columns of its table row. */
function rowOf(event: PoolEvent, ids: AllocationIds): object {
  const at = timeOf(event.at);
  // Object.assign is several times faster here than a spread with additional members.
  return Object.assign({ vrf: DEFAULT_VRF }, event, columnsOf(event, ids, at), { at });
}

/** @param now the time of the event as text */
function columnsOf(event: PoolEvent, ids: AllocationIds, now: string | undefined): object {
  switch (event.type) {
    case 'ip_allocated': {
      const allocated_at = timeOf(event.allocated_at) ?? now;
      return Object.assign(placeOf(event, now), {
        id: ids.ofEvent(event),
        has_own_id: event.id !== undefined,
        allocated_at,
      });
    }
    case 'ip_updated':
    case 'ip_adopted':
    case 'ip_released':
      return placeOf(event, now);
    case 'network_added':
    case 'container_added': {
      const { at, created_at = at, updated_at = at } = event;
      const times = { created_at: timeOf(created_at), updated_at: timeOf(updated_at) };
      return { id: event.network, status: networkStatusOf(event), ...times, created_by: creatorOf(event) };
    }
    case 'network_updated':
    case 'container_updated':
      return { id: event.network, status: networkStatusOf(event), updated_at: now };
    case 'network_removed':
    case 'container_removed':
      return { id: event.network };
    case 'networks_reshaped': {
      const { network: id, merged = [], vrf: from = DEFAULT_VRF, to_vrf: vrf = from } = event;
      const times = { created_at: now, updated_at: now, created_by: creatorOf(event) };
      const parts = event.parts.map((part) => ({
        vrf,
        ...part,
        id: part.network,
        status: networkStatusOf(part),
        ...times,
      }));
      return { id, before: [id, ...merged], parts };
    }
    case 'reservation_added':
    case 'reservation_removed': {
      const { expires_at, created_at = event.at } = event.type === 'reservation_added' ? event : {};
      return { id: event.reservation, expires_at: timeOf(expires_at), created_at: timeOf(created_at) };
    }
    default:
      return {};
  }
}

function placeOf(
  event: Extract<PoolEvent, Attributes & { readonly ip: string; readonly nic: string; at: number }>,
  updated_at: string | undefined,
) {
  const { ip, end_ip = ip, expires_at, missing_since } = event;
  return {
    end_ip,
    updated_at,
    expires_at: timeOf(expires_at),
    missing_since: timeOf(missing_since),
    allocated_at: undefined,
  };
}

function timeOf(ms: number | undefined): string | undefined {
  if (ms === undefined) return undefined;
  return ms < 253_402_300_800_000 ? new Date(ms).toISOString() : 'infinity';
}

/** See {@link EncodedAddress}. */
function addressOf(place: EncodedAddress): string {
  return formatAddress(typeof place === 'number' ? 4 : 6, BigInt(place));
}
