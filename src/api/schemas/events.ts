import type { Static } from 'typebox';
import * as Type from 'typebox';
import { invalid } from '../validation/fields.ts';
import { Time } from './networks.ts';
import type { ParameterType } from '../operations/parameter.ts';
import { nullable } from '../schema.ts';

// The public format of events, as the event stream and webhooks send them. Fields and types may be added, but never removed.

/** The types of events, which are also the actions of the audit log. */
export const EVENT_TYPES = [
  'ip_allocated',
  'ip_updated',
  'ip_adopted',
  'ip_released',
  'ip_remembered',
  'network_added',
  'network_updated',
  'network_removed',
  'networks_reshaped',
  'container_added',
  'container_updated',
  'container_removed',
  'reservation_added',
  'reservation_removed',
  'token_added',
  'token_rotated',
  'token_revoked',
  'tenant_set',
  'tenant_removed',
  'signed_out',
  'account_set',
  'account_removed',
  'host_declared_dead',
  'host_removed',
  'host_retired',
  'loss_noticed',
  'wait_resumed',
  'start_forced',
  'fenced_group_set',
  'fenced_group_removed',
  'filter_triggered',
  'filter_exemption_added',
  'filter_exemption_removed',
  'recommendation_dismissed',
  'plan_set',
  'plan_applied',
  'plan_discarded',
  'renumbering_set',
  'renumbering_removed',
  'provider_set',
  'provider_removed',
  'provider_synced',
  'link_set',
  'link_removed',
  'vrf_mapped',
  'vrf_unmapped',
  'drift_rule_set',
  'drift_rule_removed',
  'drift_ignored',
  'drift_unignored',
  'address_declined',
  'decline_lifted',
  'drift_found',
  'drift_resolved',
  'realization_set',
  'realization_removed',
  'mark_forgotten',
  'policy_set',
  'policy_removed',
  'proposal_made',
  'proposal_approved',
  'proposal_commented',
  'proposal_ended',
  'proposals_tightened',
  'call_begun',
  'call_ended',
  'freeze_set',
  'freeze_lifted',
  'provider_limits_set',
  'webhook_added',
  'webhook_removed',
  'node_joined',
  'node_left',
  'member_added',
  'member_removed',
  'leader_changed',
] as const;
export type EventType = (typeof EVENT_TYPES)[number];

export function isEventType(text: string): text is EventType {
  return (EVENT_TYPES as readonly string[]).includes(text);
}

export const Event = Type.Object({
  id: Type.String({ description: "the ID of the event's audit log entry; use it for Last-Event-ID and after" }),
  type: Type.String({ description: EVENT_TYPES.join(', ') }),
  timestamp: Time,
  resource: Type.String({
    description: 'the address, range, network, token, tenant, user, webhook, plan, provider, proposal, policy, or node',
  }),
  network_id: nullable(Type.String(), 'null if the event belongs to no network'),
  vrf: nullable(Type.String(), 'the VRF of that network'),
  user: Type.String({ description: 'who made the change' }),
  request_id: Type.String(),
  data: Type.Record(Type.String(), Type.Unknown(), {
    description: 'fields that depend on the event type, named as elsewhere in this API',
  }),
});
export type Event = Static<typeof Event>;
export const EventList = Type.Array(Event);

/** Types of events, separated by commas. */
export const EVENT_TYPE_LIST: ParameterType<readonly EventType[]> = {
  schema: { type: 'string' },
  parse(name, text) {
    return text.split(',').map((type) => {
      if (isEventType(type)) return type;
      throw invalid(
        name,
        `${type.slice(0, 64) || 'an empty string'} is not an event type; use one of ${EVENT_TYPES.join(', ')}`,
      );
    });
  },
};
