import type { AuditEntry } from '../schemas/history.ts';

type Facts = Readonly<Record<string, unknown>>;

/** The sentence for each action. The resource identifies the changed object, for example by its address, CIDR, name, or ID. */
const SENTENCES: Readonly<Record<string, (resource: string, details: Facts) => string>> = {
  network_added: (cidr, { restored }) => `${restored ? 'Restored' : 'Created'} network ${cidr}`,
  network_updated: (cidr) => `Updated network ${cidr}`,
  network_removed: (cidr) => `Deleted network ${cidr}`,
  networks_reshaped: (cidr, { parts, vrf = 'default', to_vrf }) =>
    to_vrf === undefined
      ? `Put ${partsText(parts)} in the place of network ${cidr}`
      : `Moved network ${cidr}${text(' from the VRF ', vrf)}${text(' to the VRF ', to_vrf)}`,
  container_added: (cidr, { restored }) => `${restored ? 'Restored' : 'Created'} container ${cidr}`,
  container_updated: (cidr) => `Updated container ${cidr}`,
  container_removed: (cidr) => `Deleted container ${cidr}`,
  reservation_added: (range, { reason }) => `Reserved ${range}${text(': ', reason)}`,
  reservation_removed: (range, { reason }) => `Removed the reservation of ${range}${text(': ', reason)}`,
  ip_allocated: (ip, details) => `Allocated ${ip}${text(' to ', nameOf(details))}`,
  ip_updated: (ip, details) => `Updated ${ip}${text(' of ', nameOf(details))}`,
  ip_adopted: (ip, details) => `Gave ${ip}${text(' to ', nameOf(details))}`,
  ip_remembered: (ip, details) => `Restored the cool-down of ${ip}${text(' for ', nameOf(details))}`,
  token_added: (name, { role }) => `Created token ${name}${text(' with the role ', role)}`,
  token_rotated: (name) => `Replaced the secret of token ${name}`,
  token_revoked: (name) => `Revoked token ${name}`,
  signed_out: (name) => `${name} signed out`,
  tenant_set: (name) => `Changed what tenant ${name} has`,
  tenant_removed: (name) => `Deleted tenant ${name}`,
  account_set: (key) => `Changed what is known about account ${key}`,
  account_removed: (key) => `Removed account ${key}`,
  host_declared_dead: (name) => `Declared host ${name} dead`,
  host_removed: (name) => `Removed host ${name}`,
  host_retired: (name) => `Retired host ${name}`,
  loss_noticed: () => 'Noticed a loss of data, and began to wait for the hosts',
  wait_resumed: (name) => `Stopped waiting for ${name ? `host ${name}` : 'all hosts'}`,
  fenced_group_set: (name) => `Set the fenced group ${name}`,
  fenced_group_removed: (name) => `Deleted the fenced group ${name}`,
  filter_triggered: (name, details) => `Port filter of host ${name}${text(': ', details.text)}`,
  filter_exemption_added: (name) => `Exempted VM ${name} from the port filter`,
  filter_exemption_removed: (name) => `Ended the exemption of VM ${name} from the port filter`,
  start_forced: (name, details) =>
    `Forced the start${text(' of ', nameOf(details))} on host ${name}${conflictsText(details)}`,
  recommendation_dismissed: (id, { reason }) => `Dismissed the recommendation ${id}${text(': ', reason)}`,
  plan_set: (plan, { name }) => `Made plan ${plan}${text(': ', name)}`,
  plan_applied: (plan) => `Applied plan ${plan}`,
  plan_discarded: (plan) => `Discarded plan ${plan}`,
  renumbering_set: (id, { target, status }) =>
    `Renumbering of network ${id}${text(' into ', target)}${text(': ', status)}`,
  renumbering_removed: (id) => `Deleted the renumbering of network ${id}`,
  provider_set: (name, { provider_type }) => `Set up provider ${name}${text(' of the type ', provider_type)}`,
  provider_removed: (name) => `Removed provider ${name}`,
  provider_synced: (name, { status }) => `Synced provider ${name}${text(': ', status)}`,
  link_set: (id, { resource_id, provider }) =>
    `Linked network ${id}${text(' to ', resource_id)}${text(' of ', provider)}`,
  link_removed: (id, { observation }) => `Unlinked network ${id}${text(' from ', observation)}`,
  vrf_mapped: (key, { to_vrf }) => `Mapped the observed network ${key}${text(' to the VRF ', to_vrf)}`,
  vrf_unmapped: (key) => `Left the VRF of the observed network ${key} to the rules`,
  drift_rule_set: (name) => `Set the drift rule ${name}`,
  drift_rule_removed: (name) => `Removed the drift rule ${name}`,
  drift_ignored: (id, { reason }) => `Ignored ${id}${text(': ', reason)}`,
  drift_unignored: (id) => `Stopped ignoring ${id}`,
  address_declined: (ip, { mac }) => `Held ${ip} back${text(', which is used by ', mac)}`,
  decline_lifted: (ip) => `Stopped holding ${ip} back`,
  drift_found: (id, { problem }) => `Found drift${text(': ', problem)} (${id})`,
  drift_resolved: (id, { subject }) => `The drift ${id}${text(' of ', subject)} has ended`,
  realization_set: (id, { provider, phase }) =>
    `The subnet of network ${id}${text(' at ', provider)}${text(': ', phase)}`,
  realization_removed: (id) => `Network ${id} is no longer realized`,
  mark_forgotten: (key, { subnet }) => `Forgot the deleted subnet${text(' ', subnet)} of ${key}`,
  policy_set: (name, { approvals }) => `Set the policy ${name}${text(', with the approvals ', approvals)}`,
  policy_removed: (name) => `Removed the policy ${name}`,
  proposal_made: (id, { description }) => `Proposed ${id}${text(': ', description)}`,
  proposal_approved: (id) => `Approved ${id}`,
  proposal_commented: (id, details) => `Commented on ${id}${text(': ', details.text)}`,
  proposal_ended: (id, { status, reason }) =>
    `The proposal ${id} has ended${text(' as ', status)}${text(': ', reason)}`,
  proposals_tightened: (_, { terms }) => `Applied the stricter policies to ${Object.keys(terms ?? {}).join(', ')}`,
  call_begun: (id, details) => `Calling ${callText(details)} for ${id}`,
  call_ended: (id, details) =>
    `Called ${callText(details)} for ${id}${text(': ', details.outcome)}${text(', request ', details.provider_request_id)}`,
  freeze_set: (name, { reason }) => `Froze ${name ? `the provider ${name}` : 'all providers'}${text(': ', reason)}`,
  freeze_lifted: (name) => (name ? `Lifted the freeze of the provider ${name}` : 'Lifted every freeze of providers'),
  provider_limits_set: (name) => `Set the limits of the provider ${name}`,
  webhook_added: (url) => `Added webhook ${url}`,
  webhook_removed: (url) => `Removed webhook ${url}`,
  node_joined: (name) => `Node ${name} joined`,
  node_left: (name) => `Node ${name} left`,
  member_added: (name) => `Added member ${name}`,
  member_removed: (name) => `Removed member ${name}`,
  leader_changed: (name) => `Member ${name} leads`,
  ip_released: (ip, details) => `Released ${ip}${text(' of ', nameOf(details))}${text(': ', details.reason)}`,
};

/** The actions that an entry of the audit log can have. */
export const ACTIONS: readonly string[] = Object.keys(SENTENCES);

/** Describes an audit entry in a sentence. The API can send it as `details`, because go-ipam's clients fail if that is an object. */
export function auditText({ action, resource, details }: Pick<AuditEntry, 'action' | 'resource' | 'details'>): string {
  return SENTENCES[action]?.(resource, details) ?? `${action.replaceAll('_', ' ')} ${resource}`;
}

/** The name of the owner of an address. */
function nameOf({ hostname, vm_id }: Facts): unknown {
  return hostname ?? vm_id;
}

function conflictsText({ disputed, other_host }: Facts): string {
  const addresses = Array.isArray(disputed) ? disputed.join(', ') : '';
  return `${text('; it belongs to host ', other_host)}${text('; another owner has ', addresses)}`;
}

function callText({ operation, provider }: Facts): string {
  return `${text('', operation)}${text(' of ', provider)}`;
}

function partsText(parts: unknown): string {
  return Array.isArray(parts)
    ? (parts as { readonly cidr: string }[]).map(({ cidr }) => cidr).join(', ')
    : 'other networks';
}

function text(before: string, value: unknown): string {
  return typeof value === 'string' && value !== '' ? `${before}${value}` : '';
}
