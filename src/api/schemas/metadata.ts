import * as Type from 'typebox';
import { isMarkLabel, type LabelChanges, MAX_LABELS, MAX_MARK_LABELS } from '../../core/own-labels.ts';
import { MAX_FIXED_MACS, MAX_ROUTES } from '../../base/net/list-limits.ts';
import type { EntryChanges } from '../../base/collections/list-change.ts';
import { MAX_ALIASES } from '../../base/net/host-name.ts';
import { METADATA_FIELDS, type MetadataField, type MetadataName } from '../metadata/metadata-fields.ts';

// The schemas of metadata, generated from the table in metadata-fields.ts.

type Fields = typeof METADATA_FIELDS;
interface KindValues {
  readonly text: string;
  readonly domain: string;
  readonly address: string;
  readonly file: string;
  readonly whole: number;
  readonly flag: boolean;
  readonly domains: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  readonly macs: Readonly<Record<string, string>>;
  readonly addresses: readonly string[];
  readonly routes: readonly { readonly to: string; readonly via: string }[];
}
type Schemas<Value extends Record<MetadataName, unknown>> = Readonly<{
  [Name in MetadataName]: Type.TOptional<Type.TUnsafe<Value[Name]>>;
}>;
type Values = { readonly [Name in MetadataName]: KindValues[Fields[Name]['kind']] };

const FIELDS: readonly [string, MetadataField][] = Object.entries(METADATA_FIELDS);
const CONTROL = '\\u0000-\\u001f\\u007f';
const DOMAIN = { type: 'string', pattern: '^(?:(?!-)[A-Za-z0-9-]{1,63}(?<!-)(?:\\.(?!$)|$)){1,32}$' } as const;
const LABEL_VALUE = { type: 'string', pattern: `^[^${CONTROL}]{0,255}$` } as const;

const KINDS: Readonly<Record<MetadataField['kind'], (field: MetadataField) => object>> = {
  text: ({ choices }) =>
    choices ? { type: 'string', enum: choices } : { type: 'string', maxLength: 64, pattern: `^[^${CONTROL}]*$` },
  whole: ({ min, max }) => ({ type: 'integer', minimum: min, maximum: max }),
  flag: () => ({ type: 'boolean' }),
  domain: () => DOMAIN,
  domains: () => ({ type: 'array', maxItems: 16, items: { ...DOMAIN, maxLength: 253 } }),
  // The boot file field of a DHCP message has 128 bytes, including the terminating zero.
  file: () => ({ type: 'string', pattern: '^(?! )[ -~]{0,127}(?<! )$' }),
  address: () => ({ type: 'string', maxLength: 64 }),
  addresses: () => ({ type: 'array', maxItems: 16, items: { type: 'string', maxLength: 64 } }),
  routes: () => ({
    type: 'array',
    maxItems: MAX_ROUTES,
    items: {
      type: 'object',
      properties: { to: { type: 'string', maxLength: 64 }, via: { type: 'string', maxLength: 64 } },
      required: ['to', 'via'],
      additionalProperties: false,
    },
  }),
  macs: () => ({
    type: 'object',
    maxProperties: MAX_FIXED_MACS,
    patternProperties: { '^.{1,64}$': { type: 'string', maxLength: 24 } },
    additionalProperties: false,
  }),
  labels: () => labelsOf(LABEL_VALUE),
};

function labelsOf(value: object): object {
  return {
    type: 'object',
    maxProperties: MAX_LABELS + MAX_MARK_LABELS,
    patternProperties: { '^[A-Za-z0-9](?:[A-Za-z0-9._/-]{0,61}[A-Za-z0-9])?$': value },
    additionalProperties: false,
  };
}

function schemaOf(field: MetadataField): Type.TSchema {
  const schema = Type.Unsafe<object>({ ...KINDS[field.kind](field), description: field.rule });
  return field.kind === 'labels' ? Type.Refine(schema, isWithinLabelLimit) : schema;
}

function isWithinLabelLimit(labels: object): boolean {
  const names = Object.keys(labels);
  return names.length <= MAX_LABELS || names.filter((name) => !isMarkLabel(name)).length <= MAX_LABELS;
}

function requested(field: MetadataField, description: string): Type.TSchema {
  return Type.Optional(Type.Union([schemaOf(field), Type.Null()], { description }));
}

/** The metadata fields of a response. A field that is not set is absent. */
export const METADATA = Object.fromEntries(
  FIELDS.map(([name, field]) => [name, Type.Optional(schemaOf(field))]),
) as unknown as Schemas<Values>;

/** The schema of labels, which CloudPAM and DotMac call tags. */
export const LABELS = Type.Unsafe<KindValues['labels']>(schemaOf(METADATA_FIELDS.labels));

export const LABEL_CHANGES = Type.Optional(
  Type.Unsafe<LabelChanges>({
    ...labelsOf({ anyOf: [LABEL_VALUE, { type: 'null' }] }),
    description: `at most ${MAX_LABELS + MAX_MARK_LABELS} labels to set, or with null to remove, such as {"team":"web","old":null}; the others stay. Keys and values are as in labels`,
  }),
);

/** The schema of a change of single items in a list. */
export function listChanges<List extends Type.TSchema>(list: List, what: string, example: string) {
  return Type.Optional(
    Type.Object(
      { add: Type.Optional(list), remove: Type.Optional(list) },
      { description: `${what} to add and to remove, such as ${example}; the others stay` },
    ),
  );
}

function entryChanges(maxProperties: number, what: string) {
  const description = `at most ${maxProperties} ${what}`;
  const value = { anyOf: [{ type: 'string', maxLength: 64 }, { type: 'null' }] };
  const entries = { type: 'object', patternProperties: { '^.{1,64}$': value }, additionalProperties: false };
  return Type.Optional(Type.Unsafe<EntryChanges>({ ...entries, maxProperties, description }));
}

export const ROUTE_CHANGES = entryChanges(
  MAX_ROUTES,
  'destinations with their next hops, or null to remove a route, such as {"10.0.0.0/8":"10.1.0.1"}; the other routes stay',
);

export const FIXED_MAC_CHANGES = entryChanges(
  MAX_FIXED_MACS,
  'addresses with their fixed MACs, or null to remove one, such as {"203.0.113.7":null}; the others stay',
);

/** The fields of a network's metadata that a VM receives together with its address. */
export const GUEST_METADATA = {
  dns_servers: METADATA.dns_servers,
  domain: METADATA.domain,
  mtu: METADATA.mtu,
  routes: METADATA.routes,
  gateway_on_link: METADATA.gateway_on_link,
  point_to_point: METADATA.point_to_point,
  search_domains: METADATA.search_domains,
  ntp_servers: METADATA.ntp_servers,
  dhcp_lease_seconds: METADATA.dhcp_lease_seconds,
  boot_server: METADATA.boot_server,
  boot_file: METADATA.boot_file,
  boot_file_uefi: METADATA.boot_file_uefi,
} as const;

const ALIASES_RULE = `a list of at most ${MAX_ALIASES} DNS names such as www, of letters, digits, hyphens, and dots`;
const PTR_RULE = 'a fully qualified name such as mail.example.org';
const LABEL = '(?!-)[A-Za-z0-9-]{1,63}(?<!-)';
const Aliases = Type.Unsafe<readonly string[]>({
  type: 'array',
  maxItems: MAX_ALIASES,
  items: { type: 'string', maxLength: 253, pattern: `^${LABEL}(?:\\.${LABEL})*\\.?$` },
  description: ALIASES_RULE,
});
const Ptr = Type.Unsafe<string>({
  type: 'string',
  maxLength: 253,
  pattern: `^(?:${LABEL}(?:\\.${LABEL})+\\.?)?$`,
  description: PTR_RULE,
});

export const ALIAS_CHANGES = listChanges(Aliases, 'aliases', '{"add":["www"],"remove":["old"]}');

/** The metadata fields that an allocation can have. */
export const ALLOCATION_METADATA = {
  role: METADATA.role,
  purpose: METADATA.purpose,
  environment: METADATA.environment,
  labels: METADATA.labels,
  primary: Type.Optional(Type.Boolean({ description: 'true if its network gives the VM its default route' })),
  aliases: Type.Optional(Aliases),
  ptr: Type.Optional(Ptr),
} as const;

/** The metadata fields of a request, including their aliases from other products. Null means no value. */
export const REQUESTED_METADATA = Object.fromEntries(
  FIELDS.flatMap(([name, field]) => [
    [name, requested(field, field.rule)],
    ...(field.aliases ?? []).map((alias) => [alias, requested(field, `an alias of ${name}: ${field.rule}`)]),
  ]),
) as unknown as Schemas<{ readonly [Name in MetadataName]: Values[Name] | null }>;

export const REQUESTED_ALLOCATION_METADATA = {
  role: REQUESTED_METADATA.role,
  purpose: REQUESTED_METADATA.purpose,
  environment: REQUESTED_METADATA.environment,
  labels: REQUESTED_METADATA.labels,
  aliases: Type.Optional(Type.Union([Aliases, Type.Null()], { description: ALIASES_RULE })),
  ptr: Type.Optional(Type.Union([Ptr, Type.Null()], { description: PTR_RULE })),
} as const;
