// Every stored event type and field, with the format that all nodes of a cluster must know before it is written. A type or field
// without an entry does not compile. Enter a new one under an unreleased format of core/store/formats.ts; test/compatibility fails if a
// released format gains a field:
//
//     host_removed: event('hosts', 'name', { reason: 'FORMAT' }),
import type { AccessEvent } from '../../core/access/events.ts';
import type { ProviderEvent } from '../../features/observed/events.ts';
import type { ProposalEvent } from '../../features/clouds/drift/proposals/events.ts';
import type { DriftEvent } from '../../features/observed/records/events.ts';
import type { PlanEvent } from '../../features/ipam/plan/events.ts';
import type { PoolEvent } from '../../core/pool/events/events.ts';
import type { RosterEvent } from '../../core/roster/events.ts';
import { FORMATS, type StoredFormat } from '../../core/store/formats.ts';
import type { DomainEvent } from '../../core/store/reducers.ts';
import type { InstallationEvent } from '../../core/installation/events.ts';
import type { HostEvent } from '../../features/hypervisors/host-state/events.ts';
import type { FencedGroupEvent } from '../../features/hypervisors/host-state/fenced-groups.ts';
import type { ExemptionEvent, FilterTriggered } from '../../features/hypervisors/host-state/filter.ts';
import type { StartForced } from '../../features/hypervisors/host-state/forced-start.ts';
import type { GuestsReported } from '../../features/hypervisors/host-state/guests.ts';

type Table<Event extends DomainEvent> = { readonly [Each in Event as Each['type']]: Entry<Each> };

/** The table entry for a value: a format for a scalar, or an entry for each field of an object. A list uses its items' entry. */
type Entry<Value> = [ObjectsIn<Value>] extends [never] ? StoredFormat : Fields<ObjectsIn<Value>>;
type Fields<Holder> = string extends keyof Holder
  ? MapEntry<Holder[keyof Holder]>
  : { readonly [Name in NamesOf<Holder>]: Entry<ValueOf<Holder, Name>> };
/** `*` stands for every key of a map of objects. */
type MapEntry<Value> = [ObjectsIn<Value>] extends [never] ? StoredFormat : { readonly '*': Entry<Value> };
type ObjectsIn<Value> = Value extends readonly (infer Item)[] ? ObjectsIn<Item> : Extract<Value, object>;
type NamesOf<Union> = Union extends unknown ? keyof Union : never;
type ValueOf<Union, Name> = Union extends unknown ? Union[Name & keyof Union] : never;
type Words<Text> = Text extends `${infer First} ${infer Rest}` ? First | Words<Rest> : Text & string;
type Listed<Names, Others> = Record<Words<Names>, StoredFormat> & NoInfer<Others>;

type AnyEntry = StoredFormat | { readonly [name: string]: AnyEntry };

const SHARED = 'type at actor request_id';

/** @param names the field names, separated by spaces @param others the entries of nested objects, and of fields with other formats */
function fields<Names extends string, const Others = unknown>(
  format: StoredFormat,
  names: Names,
  others?: Others,
): Listed<Names, Others> {
  const named = Object.fromEntries(names.split(' ').map((name) => [name, format]));
  return { ...named, ...others } as Listed<Names, Others>;
}

/** Like {@link fields}, plus the fields that all events share. */
function event<Names extends string, const Others = unknown>(
  format: StoredFormat,
  names: Names,
  others?: Others,
): Listed<typeof SHARED, Listed<Names, Others>> {
  return fields(format, SHARED, fields(format, names, others));
}

const BLOCK_SETTINGS = fields('addresses', 'name description tags drain status', {
  meta: {
    ...fields('metadata', 'role purpose environment tier region site platform owner account vlan labels'),
    ...fields('metadata', 'dns_servers domain mtu', { routes: fields('metadata', 'to via') }),
    ...fields('guests', 'gateway_on_link point_to_point fixed_macs search_domains ntp_servers dhcp_lease_seconds'),
    ...fields('guests', 'boot_server boot_file boot_file_uefi'),
  },
});
const NETWORK_SETTINGS = {
  ...BLOCK_SETTINGS,
  ...fields('addresses', 'cidr gateway excluded strategy ranges cooldown_seconds sticky_seconds cooldown_policy'),
  ...fields('metadata', 'expires_at unique_mac max_addresses max_prefixes flags'),
  subnet_length: 'subnets',
  retired: fields('kinds', 'ip at'),
  pools: fields('metadata', 'name range purpose strategy ttl min_ttl max_ttl cooldown_seconds max_addresses'),
} as const;
const ATTRIBUTES = fields('addresses', 'hostname mac description tags expires_at ttl prefix_length missing_since', {
  ...fields('imports', 'host migrating_to'),
  ...fields('metadata', 'allocated_by floating'),
  epoch: 'epochs',
  linked_uuid: 'links',
  lifetime: 'subnets',
  running_since: 'roster',
  meta: fields('metadata', 'role purpose environment labels', fields('guests', 'primary aliases ptr')),
});
const OWNER = fields('addresses', 'vm_id nic key');
const OWNED_PLACE = fields('addresses', 'network vrf ip end_ip pool', OWNER);
const ALLOCATION = fields('imports', 'id allocated_at', { ...OWNED_PLACE, ...ATTRIBUTES });
const NETWORK = event('addresses', 'network vrf created_at updated_at restored', NETWORK_SETTINGS);
const CONTAINER = event('access', 'network vrf cidr changed created_at updated_at restored', BLOCK_SETTINGS);
const RESERVATION = event('leases', 'network vrf reservation range reason owner vm_id nic expires_at created_at', {
  ...fields('leases', 'held_for held_macs'),
  charged_to: 'kinds',
  kind: 'kinds',
});
const KEPT = fields('metadata', 'since until allocations', { events: { ...CONTAINER, ...NETWORK, ...RESERVATION } });

const POOL: Table<PoolEvent> = {
  network_added: NETWORK,
  network_updated: event('addresses', 'network vrf changed', NETWORK_SETTINGS),
  network_removed: event('addresses', 'network vrf cidr', { kept: KEPT }),
  networks_reshaped: event('system', 'network vrf cidr merged to_vrf', {
    parts: fields('system', 'network moved', NETWORK_SETTINGS),
  }),
  container_added: CONTAINER,
  container_updated: CONTAINER,
  container_removed: event('access', 'network vrf cidr', { kept: KEPT }),
  reservation_added: RESERVATION,
  reservation_removed: event('leases', 'network vrf reservation range reason'),
  ip_allocated: event('addresses', 'selected requested was_cooling_until', ALLOCATION),
  ip_updated: event('addresses', 'ip', { ...ALLOCATION, before: ATTRIBUTES }),
  ip_adopted: event('imports', 'ip', { ...ALLOCATION, from: OWNER }),
  ip_released: event('addresses', 'reason cooling_until sticky_until', ALLOCATION),
  ip_remembered: event('leases', 'cooling_until sticky_until superseded', OWNED_PLACE),
  cursor_moved: event('addresses', 'network vrf ip'),
  time_told: fields('addresses', 'type at'),
};

const HOSTS: Table<HostEvent | FencedGroupEvent | GuestsReported | StartForced | FilterTriggered | ExemptionEvent> = {
  host_reported: event('hosts', 'name networks named_by_cidr addresses problems restored_at version machine seen_at', {
    reports_guests: 'hosts',
    peers: 'kinds',
    defined: 'roster',
    problem_details: fields('roster', 'kind vm_id hostname ip networks is_starting'),
    connection: fields('subnets', 'from to'),
    settings: fields('subnets', 'network filter keep_dhcp all_guests'),
    filter: fields('kinds', 'vm_id kind vrf mac ip blocked', { past: 'subnets' }),
    inventory: fields('kinds', 'vm_id vmid kind name host left_out problem', {
      addresses: fields('kinds', 'vrf ip mac dormant'),
      skipped: 'subnets',
      problem_kind: 'roster',
    }),
    subnets: fields('hosts', 'network cidr needs'),
    refused: fields('hosts', 'machine at'),
    kept: fields('hosts', 'id by name'),
    missing: fields('hosts', 'vm_id remedy'),
    former_networks: 'kinds',
    disputed: fields('kinds', 'vm_id vrf ip mac'),
    unserved: fields('hosts', 'vm_id mac networks'),
  }),
  host_declared_dead: event('hosts', 'name'),
  host_resumed: event('roster', 'name'),
  host_removed: event('hosts', 'name'),
  fenced_group_set: event('kinds', 'name hosts vms'),
  fenced_group_removed: event('kinds', 'name'),
  filter_triggered: event('kinds', 'name vm_id used owner blocked text'),
  filter_exemption_added: event('kinds', 'name'),
  filter_exemption_removed: event('kinds', 'name'),
  start_forced: event('kinds', 'name vm_id hostname started_at addresses disputed other_host'),
  guests_reported: event('guests', 'name', {
    addresses: fields('guests', 'vrf ip mac guest lease answer', {
      name_fault: fields('guests', 'name kind'),
      other_lease: fields('subnets', 'server ip'),
      external: 'subnets',
    }),
    gone: fields('guests', 'vrf ip'),
    faults: fields('guests', 'vrf subjects text'),
    refusals: fields('guests', 'vm_id hostname macs text at'),
  }),
};

const ROSTER: Table<RosterEvent> = {
  run_began: event('roster', 'number run positions'),
  reporter_set: event('roster', 'name program realm status networks is_inferred has_started called_at held_at', {
    disputed: fields('roster', 'network ip vm_id'),
  }),
  loss_noticed: event('roster', 'realm generation networks'),
  wait_resumed: event('roster', 'name'),
  named_hosts_heard: fields('roster', SHARED),
  host_retired: event('roster', 'name'),
};

const TOKEN = fields('access', 'token name people', {
  previous: fields('access', 'digest until'),
  join: fields('kinds', 'host claimed', { node: 'subnets' }),
});

const ACCESS: Table<AccessEvent> = {
  token_added: event('access', 'digest role networks tenant own expires_at id_key requests addresses prefixes', {
    ...TOKEN,
    joined_with: 'kinds',
  }),
  token_rotated: event('access', 'digest', TOKEN),
  token_revoked: event('access', 'token name'),
  tenant_set: event('access', 'name vrfs networks id_key requests addresses prefixes'),
  tenant_removed: event('access', 'name'),
  signed_out: event('access', 'name session until'),
};

const SYSTEM: Table<InstallationEvent> = {
  webhook_added: event('system', 'webhook url secret types after'),
  webhook_removed: event('system', 'webhook url'),
  webhook_advanced: event('system', 'webhook after after_at'),
  webhook_failed: event('system', 'webhook event reason gone'),
  webhook_resent: event('system', 'webhook event reason gone'),
  account_set: event(
    'system',
    'account created_at name provider external_id description platform tier environment regions labels',
  ),
  account_removed: event('system', 'account'),
  job_begun: event('system', 'job due'),
  job_finished: event('system', 'job dry_run counts reason'),
  node_joined: event('system', 'name'),
  node_left: event('system', 'name'),
  member_added: event('system', 'member address name'),
  member_removed: event('system', 'member address name'),
  leader_changed: event('system', 'name'),
  service_recovered: event('subnets', 'recovered_at rank replaced is_copy'),
  retention_set: event('roster', 'days'),
  recommendation_dismissed: event('system', 'recommendation reason facts'),
};

const PLANS: Table<PlanEvent> = {
  plan_set: event('system', 'plan name description request created_at vrf container inside strategy', {
    blocks: fields('system', 'ref parent priority chosen hosts', {
      within: fields('system', 'ref id'),
      added: { ...CONTAINER, ...NETWORK },
      subnet: fields('system', 'provider parent zone'),
    }),
    unplaced: fields('system', 'ref prefixLength reason fits'),
    shortages: fields('system', 'parent prefixLength'),
    existing: fields('system', 'ref parent priority id kind cidr name purpose'),
  }),
  plan_applied: event('system', 'plan'),
  plan_discarded: event('system', 'plan'),
  renumbering_set: event('system', 'source target vrf status created_at release_at moved problem was_active'),
  renumbering_removed: event('system', 'source'),
};

const LISTING = fields('providers', 'provider kind account region');
const SYNC = event('providers', 'provider sync status began_at accounts', {
  counts: fields('providers', 'listings listed created updated stale reclaimed'),
  problems: fields('providers', 'failure message kind account region'),
});

const PROVIDERS: Table<ProviderEvent | DriftEvent> = {
  provider_set: event('providers', 'provider provider_type settings interval_seconds', {
    reclaim: fields('providers', 'hosts grace_seconds'),
  }),
  provider_removed: event('providers', 'provider'),
  sync_recorded: SYNC,
  provider_synced: SYNC,
  resources_observed: event('providers', 'first_seen stale_since', {
    ...LISTING,
    resources: {
      ...fields('providers', 'kind id name tags cidrs is_default is_pool network gateway reserved is_reserved zone'),
      ...fields('providers', 'ip source network_account subnet mac vm hostname'),
    },
  }),
  resources_seen: event('providers', 'ids', LISTING),
  resources_missed: event('providers', 'ids', LISTING),
  resources_forgotten: event('providers', 'ids', LISTING),
  listing_advanced: event('providers', 'ids checkpoint is_partial', LISTING),
  listings_completed: event('providers', 'provider sync listed_at accounts regions kinds'),
  link_set: event(
    'providers',
    'block observation provider resource_kind resource_id tag_names is_new is_range account region',
  ),
  link_removed: event('providers', 'block observation'),
  vrf_mapped: event('providers', 'observation to_vrf'),
  vrf_unmapped: event('providers', 'observation'),
  drift_rule_set: event('providers', 'name kind provider account region tag to_vrf severity unseen_days'),
  drift_rule_removed: event('providers', 'name'),
  drift_ignored: event('providers', 'drift reason until'),
  drift_unignored: event('providers', 'drift'),
  address_declined: event('providers', 'block address provider mac'),
  decline_lifted: event('providers', 'block address'),
  drift_found: event('providers', 'drift kind severity subject problem'),
  drift_resolved: event('providers', 'drift kind subject'),
};

const TERMS = fields('proposals', 'required policy expires_at');
const SUBNET = fields('proposals', 'provider account region subnet');

const PROPOSALS: Table<ProposalEvent> = {
  freeze_set: event('proposals', 'provider reason'),
  freeze_lifted: event('proposals', 'provider'),
  provider_limits_set: event('proposals', 'provider changes_per_hour', {
    quiet_hours: fields('proposals', 'from to time_zone'),
  }),
  policy_set: event(
    'proposals',
    'name provider account severity kind min_size max_size approvals expires_seconds may_delete',
  ),
  policy_removed: event('proposals', 'name'),
  proposals_tightened: fields('proposals', 'type at actor request_id', { terms: { '*': TERMS } }),
  proposals_forgotten: event('proposals', 'proposals'),
  proposal_made: event('proposals', 'proposal description token people drift severity plan reason', {
    ...TERMS,
    action: fields(
      'proposals',
      'kind parent name gateway zone mark tags cidr block untags subject size digest',
      SUBNET,
    ),
    target: fields('proposals', 'provider_type settings'),
    calls: fields('proposals', 'operation detail'),
  }),
  proposal_approved: event('proposals', 'proposal person'),
  proposal_commented: event('proposals', 'proposal text'),
  proposal_ended: event('proposals', 'proposal status reason subnet'),
  call_begun: event('proposals', 'proposal call provider operation undoes'),
  call_ended: event('proposals', 'proposal call provider operation outcome provider_request_id reason'),
  realization_set: event('proposals', 'block phase proposed_in has_leftovers mark reserved tag_names', {
    ...fields('proposals', 'parent zone range_of', SUBNET),
    outcome: fields('proposals', 'status reason'),
  }),
  realization_removed: event('proposals', 'block'),
  subnet_marked: event('proposals', 'mark created_by', SUBNET),
  mark_forgotten: event('proposals', 'subnet', SUBNET),
};

const EVENTS: Readonly<Record<string, AnyEntry>> = {
  ...POOL,
  ...HOSTS,
  ...ROSTER,
  ...ACCESS,
  ...SYSTEM,
  ...PLANS,
  ...PROVIDERS,
  ...PROPOSALS,
};

/** Returns the oldest format of a cluster's log that can hold an event. */
export function formatOfEvent(stored: DomainEvent): number {
  return formatOf(stored, EVENTS[stored.type]);
}

function formatOf(value: unknown, entry: AnyEntry | undefined): number {
  if (value === undefined || entry === undefined) return FORMATS.addresses.log;
  if (typeof entry === 'string') return FORMATS[entry].log;
  let newest: number = FORMATS.addresses.log;
  for (const [name, inner] of Object.entries(value ?? {})) {
    newest = Math.max(newest, formatOf(inner, Array.isArray(value) ? entry : (entry['*'] ?? entry[name])));
  }
  return newest;
}
