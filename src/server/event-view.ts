import type { Since } from '../core/access/events.ts';
import { type Event, type EventType, isEventType } from '../api/schemas/events.ts';
import { DEFAULT_VRF } from '../base/net/vrf.ts';
import { AllocationIds } from '../core/pool/allocation/allocation-id.ts';
import { networkStatusOf } from '../features/ipam/networks/networks.ts';
import type { NetworkPart } from '../features/ipam/planning/reshaping.ts';
import { type IpUpdated, isMove, isReshape, type Recorded, resourceOf } from '../features/ipam/history/history.ts';
import type { Selects } from '../features/ipam/history/events.ts';
import { formatTime } from '../api/values/time.ts';

const ADDRESS = [
  'ip',
  'end_ip',
  'vm_id',
  'nic',
  'hostname',
  'mac',
  'description',
  'tags',
  'host',
  'migrating_to',
  'linked_uuid',
] as const;
const ALLOCATION = [...ADDRESS, 'floating', 'lifetime', 'prefix_length', 'allocated_at', 'expires_at'] as const;
const SETTINGS = [
  'cidr',
  'gateway',
  'name',
  'description',
  'tags',
  'ranges',
  'excluded',
  'strategy',
  'drain',
  'unique_mac',
  'cooldown_seconds',
  'cooldown_policy',
  'sticky_seconds',
  'pools',
  'max_addresses',
  'max_prefixes',
  'subnet_length',
] as const;
const QUOTA = ['addresses', 'prefixes', 'requests'] as const;
const CONTAINER = ['cidr', 'name', 'description', 'tags', 'drain'] as const;
const RESERVATION = ['range', 'reason', 'owner', 'vm_id', 'nic', 'expires_at'] as const;
const POLICY_MATCH = ['provider', 'account', 'severity', 'kind', 'min_size', 'max_size'] as const;
const PROPOSAL = ['proposal', 'action', 'description', 'calls'] as const;
const CALL = ['proposal', 'call', 'provider', 'operation'] as const;

/** The published fields of each event type. The stored format may change, but fields may only be added to these lists. */
const PUBLISHED: Readonly<Record<EventType, readonly string[]>> = {
  ip_allocated: ALLOCATION,
  ip_updated: ALLOCATION,
  ip_adopted: [...ALLOCATION, 'from'],
  ip_released: [...ALLOCATION, 'reason', 'cooling_until'],
  ip_remembered: [...ADDRESS, 'cooling_until'],
  network_added: [...SETTINGS, 'expires_at', 'restored'],
  network_updated: [...SETTINGS, 'expires_at'],
  network_removed: ['cidr'],
  networks_reshaped: ['cidr', 'merged', 'to_vrf'], // `parts` is added separately, with the fields of network_added
  container_added: [...CONTAINER, 'restored'],
  container_updated: CONTAINER,
  container_removed: ['cidr'],
  reservation_added: [...RESERVATION, 'held_for'],
  reservation_removed: RESERVATION,
  token_added: ['name', 'role', 'networks', 'tenant', 'own', 'expires_at', ...QUOTA],
  token_rotated: ['name'],
  token_revoked: ['name'],
  tenant_set: ['name', 'vrfs', 'networks', ...QUOTA],
  tenant_removed: ['name'],
  signed_out: ['name'],
  account_set: [
    'account',
    'name',
    'provider',
    'external_id',
    'description',
    'platform',
    'tier',
    'environment',
    'regions',
    'labels',
  ],
  account_removed: ['account'],
  host_declared_dead: ['name'],
  host_removed: ['name'],
  host_retired: ['name'],
  loss_noticed: [],
  wait_resumed: ['name'],
  fenced_group_set: ['name', 'hosts', 'vms'],
  fenced_group_removed: ['name'],
  filter_triggered: ['name', 'vm_id', 'used', 'owner', 'blocked', 'text'],
  filter_exemption_added: ['name'],
  filter_exemption_removed: ['name'],
  start_forced: ['name', 'vm_id', 'hostname', 'started_at', 'addresses', 'disputed', 'other_host'],
  recommendation_dismissed: ['recommendation', 'reason'],
  plan_set: ['plan', 'name', 'description', 'inside', 'strategy'],
  plan_applied: ['plan'],
  plan_discarded: ['plan'],
  renumbering_set: ['source', 'target', 'status', 'moved', 'problem', 'release_at'],
  renumbering_removed: ['source'],
  provider_set: ['provider', 'provider_type'],
  provider_removed: ['provider'],
  provider_synced: ['provider', 'sync', 'status', 'counts'],
  link_set: ['block', 'observation', 'provider', 'account', 'region', 'resource_id'],
  link_removed: ['block', 'observation'],
  vrf_mapped: ['observation', 'to_vrf'],
  vrf_unmapped: ['observation'],
  drift_rule_set: ['name', 'kind', 'provider', 'account', 'region', 'tag', 'to_vrf', 'severity', 'unseen_days'],
  drift_rule_removed: ['name'],
  drift_ignored: ['drift', 'reason', 'until'],
  drift_unignored: ['drift'],
  address_declined: ['block', 'address', 'provider', 'mac'],
  decline_lifted: ['block', 'address'],
  drift_found: ['drift', 'kind', 'severity', 'subject', 'problem'],
  drift_resolved: ['drift', 'kind', 'subject'],
  realization_set: ['block', 'phase', 'provider', 'account', 'region', 'subnet', 'range_of', 'proposed_in'],
  realization_removed: ['block'],
  mark_forgotten: ['provider', 'account', 'region', 'subnet'],
  policy_set: [...POLICY_MATCH, 'name', 'approvals', 'expires_seconds', 'may_delete'],
  policy_removed: ['name'],
  proposal_made: [...PROPOSAL, 'required', 'policy', 'expires_at', 'drift', 'severity', 'plan', 'reason'],
  proposal_approved: ['proposal'],
  proposal_commented: ['proposal', 'text'],
  proposal_ended: ['proposal', 'status', 'reason', 'subnet'],
  proposals_tightened: [], // the IDs of the proposals are added separately
  call_begun: [...CALL, 'undoes'],
  call_ended: [...CALL, 'outcome', 'provider_request_id', 'reason'],
  freeze_set: ['provider', 'reason'],
  freeze_lifted: ['provider'],
  provider_limits_set: ['provider', 'changes_per_hour', 'quiet_hours'],
  webhook_added: ['webhook', 'types'],
  webhook_removed: ['webhook'],
  node_joined: ['name'],
  node_left: ['name'],
  member_added: ['name', 'address'],
  member_removed: ['name', 'address'],
  leader_changed: ['name'],
};
const TIMES: ReadonlySet<string> = new Set([
  'allocated_at',
  'expires_at',
  'cooling_until',
  'release_at',
  'started_at',
  'until',
]);
/** The event types whose `data` always includes a `status`. An event that stores no status means `active`. */
const WITH_STATUS: ReadonlySet<string> = new Set([
  'network_added',
  'network_updated',
  'container_added',
  'container_updated',
]);

export const isPublished: Selects = ({ type }) => isEventType(type);

/** Restricts a selector to published event types. Some types are stored but not published. */
export function published(selects: Selects): Selects {
  return (event) => isPublished(event) && selects(event);
}

const isUpdate = (event: { readonly type: string }): event is IpUpdated => event.type === 'ip_updated';

/** Whether an event identifies its allocation, by a stored ID or by its start time. Updates from earlier releases may have neither. */
function hasId(event: { readonly type: string }): boolean {
  if (isUpdate(event)) return (event.id ?? event.allocated_at) !== undefined;
  return event.type === 'ip_allocated' || event.type === 'ip_adopted' || event.type === 'ip_released';
}

/** Returns the previous values of the fields that an update changes, under the same names as the new values in `data`. */
function viewBefore({ before = {}, meta = {} }: IpUpdated): object {
  const old: Record<string, unknown> = {};
  for (const name of ALLOCATION) {
    const value = (before as Readonly<Record<string, unknown>>)[name];
    if (value !== undefined) {
      old[name] = typeof value === 'number' && TIMES.has(name) ? new Date(value).toISOString() : value;
    }
  }
  if (before.meta === undefined) return old;
  for (const name of Object.keys({ ...before.meta, ...meta }) as (keyof typeof meta)[]) {
    const value = before.meta?.[name];
    if (JSON.stringify(value) !== JSON.stringify(meta[name])) old[name] = value ?? null;
  }
  return old;
}

function viewPart(part: NetworkPart): object {
  const facts = part as unknown as Readonly<Record<string, unknown>>;
  const settings = SETTINGS.flatMap((name) => (facts[name] === undefined ? [] : [[name, facts[name]] as const]));
  return { network_id: part.network, ...Object.fromEntries(settings), status: networkStatusOf(part), ...part.meta };
}

/** Converts stored events to the public format that streams and webhooks send. */
export class EventViews {
  readonly #ids = new AllocationIds();

  readonly view = ({ id, event }: Recorded): Event => {
    const facts = event as unknown as Readonly<Record<string, unknown>>;
    const data: Record<string, unknown> = {};
    if (hasId(event)) data.id = this.#ids.ofEvent(event as Parameters<AllocationIds['ofEvent']>[0]);
    for (const name of PUBLISHED[event.type as EventType]) {
      const value = facts[name];
      if (value === undefined) continue;
      if (TIMES.has(name) && typeof value === 'number') {
        data[name] = new Date(value).toISOString();
      } else {
        data[name] = event.type === 'tenant_set' && Array.isArray(value) ? (value as Since[]).map(([id]) => id) : value;
      }
    }

    if (WITH_STATUS.has(event.type)) data.status = networkStatusOf(event as Parameters<typeof networkStatusOf>[0]);
    if (isReshape(event)) data.parts = event.parts.map(viewPart);
    if (isMove(event)) data.from_vrf = event.vrf ?? DEFAULT_VRF;
    if (isUpdate(event) && event.before) data.before = viewBefore(event);
    if (event.type === 'proposals_tightened') data.proposals = Object.keys(facts.terms as object);
    Object.assign(data, facts.meta); // metadata is flattened, like the other settings of networks and containers

    return {
      id,
      type: event.type,
      timestamp: formatTime(event.at ?? 0),
      resource: resourceOf(event),
      network_id: event.network ?? null,
      vrf: event.network === undefined ? null : (event.vrf ?? DEFAULT_VRF),
      user: event.actor ?? '',
      request_id: typeof facts.request_id === 'string' ? facts.request_id : '',
      data,
    };
  };
}
