import type { Static } from 'typebox';
import * as Type from 'typebox';
import { LABEL_CHANGES, listChanges, METADATA, REQUESTED_METADATA } from './metadata.ts';
import { Description, Text, Time } from './networks.ts';
import { nullable } from '../schema.ts';

// Accounts: cloud accounts, projects, and hypervisor clusters, which networks name in `account`.

const KEY_RULE = 'a provider and an id, such as aws:123456789012, gcp:project, azure:uuid, or onprem:ams1';
export const MAX_REGIONS = 64;
const ShortText = Text(255, 'a string');
const Regions = Type.Array(Type.String({ pattern: '^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,62}[A-Za-z0-9])?$' }), {
  maxItems: MAX_REGIONS,
  description: `a list of at most ${MAX_REGIONS} regions, each of letters, digits, and . _ -`,
});

const FIELDS = {
  key: Type.String({
    pattern: '^[a-z][a-z0-9-]{0,31}:[A-Za-z0-9](?:[A-Za-z0-9._:-]{0,94}[A-Za-z0-9])?$',
    description: KEY_RULE,
  }),
  name: Type.Optional(nullable(ShortText)),
  provider: Type.Optional(nullable(ShortText, 'a string; default: the part of the key before the colon')),
  external_id: Type.Optional(nullable(ShortText)),
  ext_id: Type.Optional(nullable(ShortText, 'an alias of external_id: a string')),
  description: Type.Optional(nullable(Description)),
  platform: REQUESTED_METADATA.platform,
  tier: REQUESTED_METADATA.tier,
  environment: REQUESTED_METADATA.environment,
  regions: Type.Optional(nullable(Regions)),
  labels: REQUESTED_METADATA.labels,
} as const;

export const AccountRequest = Type.Object(
  {
    ...FIELDS,
    region_changes: listChanges(Regions, 'regions', '{"add":["eu-west-1"]}'),
    label_changes: LABEL_CHANGES,
  },
  { description: 'a JSON object such as {"key":"aws:123456789012","name":"shop","regions":["eu-west-1"]}' },
);
export type AccountRequest = Static<typeof AccountRequest>;

/** An account in the export format. */
export const AccountRecord = Type.Object({ ...FIELDS, created_at: Time });
export type AccountRecord = Static<typeof AccountRecord>;

export const Account = Type.Object({
  key: Type.String(),
  name: Type.String(),
  provider: Type.String(),
  external_id: Type.String(),
  description: Type.String(),
  platform: Type.String(),
  tier: nullable(Type.String()),
  environment: Type.String(),
  regions: Type.Array(Type.String()),
  labels: METADATA.labels,
  created_at: Time,
  updated_at: Time,
});
export type Account = Static<typeof Account>;
export const AccountList = Type.Array(Account);
