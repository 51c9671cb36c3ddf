import type { Static } from 'typebox';
import * as Type from 'typebox';
import { Most, PREFIXES_RULE, Time } from './networks.ts';
import { nullable } from '../schema.ts';

// Tokens and tenants, which control who may call the API and what they may do.

export const TOKEN_NAME = /^[A-Za-z0-9][A-Za-z0-9._@-]{0,63}$/;
export const SECRET_RULE = '32 to 256 letters, digits, and _ ~ + / = -';

/** A secret has no dots, because dots distinguish an OpenID Connect access token from our tokens. */
export const Secret = Type.String({ pattern: '^[\\w~+/=-]{32,256}$', description: SECRET_RULE });

const REQUESTS_RULE =
  'the maximum number of requests per minute, not counting releases, or null for no individual limit';

export const TokenRequest = Type.Object(
  {
    name: Type.String({
      pattern: TOKEN_NAME.source,
      description: '1 to 64 letters, digits, and . _ @ -, such as hv-7; shown in the audit log',
    }),
    role: Type.String({
      maxLength: 16,
      description:
        'viewer, auditor, allocator, operator, admin, or backup; read is an alias of viewer, and write of operator',
    }),
    networks: Type.Optional(
      nullable(
        Type.Array(Type.String({ minLength: 1, maxLength: 64 }), { minItems: 1, maxItems: 1000 }),
        'a list of 1 to 1000 networks that the token is limited to, each by id, name, or CIDR',
      ),
    ),
    tenant: Type.Optional(
      nullable(
        Type.String({ minLength: 1, maxLength: 64, description: 'the tenant whose networks the token can see' }),
      ),
    ),
    own: Type.Optional(
      Type.Boolean({
        description:
          "true or false; true limits the token to allocations whose host is the token's name; default false",
      }),
    ),
    addresses: Most('the maximum number of addresses that the token can hold across all networks; default: unlimited'),
    prefixes: Most(`the maximum number of delegated prefixes; default: ${PREFIXES_RULE}`),
    requests: Most(REQUESTS_RULE),
    expires_at: Type.Optional(
      nullable(Type.String({ maxLength: 40, description: 'a future RFC 3339 time with an offset, or a future date' })),
    ),
    secret: Type.Optional(nullable(Secret, `a secret that you generated: ${SECRET_RULE}`)),
  },
  { description: 'a JSON object such as {"name":"hv-7","role":"allocator"}' },
);
export type TokenRequest = Static<typeof TokenRequest>;

export const RotateRequest = Type.Object(
  {
    grace_seconds: Type.Optional(
      Type.Integer({
        minimum: 0,
        maximum: 2_592_000,
        description: 'the number of seconds for which the old secret remains valid, at most 30 days; default 0',
      }),
    ),
    secret: Type.Optional(
      nullable(Secret, `a secret that you generated, which makes the request safe to repeat: ${SECRET_RULE}`),
    ),
  },
  { description: 'a JSON object such as {"grace_seconds":3600}' },
);
export type RotateRequest = Static<typeof RotateRequest>;

const QUOTA = {
  addresses: nullable(Type.Integer(), 'the maximum number of addresses; null: unlimited'),
  prefixes: nullable(Type.Integer(), `the maximum number of delegated prefixes; null: ${PREFIXES_RULE}`),
  requests: nullable(Type.Integer(), REQUESTS_RULE),
} as const;

const fields = {
  id: Type.String(),
  name: Type.String(),
  role: Type.String(),
  networks: nullable(Type.Array(Type.String()), 'network IDs; null for all networks'),
  tenant: nullable(Type.String(), 'null if the token can see the networks of all tenants'),
  own: Type.Boolean({ description: "whether the token is limited to allocations whose host is the token's name" }),
  ...QUOTA,
  created_at: Time,
  created_by: Type.String(),
  expires_at: Type.Union([Time, Type.Null()]),
} as const;

export const Token = Type.Object(fields);
export type Token = Static<typeof Token>;
export const TokenList = Type.Array(Token);

export const NewToken = Type.Object({
  ...fields,
  secret: Type.String({ description: 'send it as Authorization: Bearer; it is not stored and is never shown again' }),
});
export type NewToken = Static<typeof NewToken>;

const TENANT_RULE = '1 to 64 letters, digits, and . _ @ -, such as acme';
const Names = Type.Array(Type.String({ minLength: 1, maxLength: 64 }), { maxItems: 1000 });

export const TenantRequest = Type.Object(
  {
    name: Type.String({ pattern: '^[A-Za-z0-9][A-Za-z0-9._@-]{0,63}$', description: TENANT_RULE }),
    vrfs: Type.Optional(nullable(Names, 'a list of at most 1000 VRFs that belong to the tenant')),
    networks: Type.Optional(
      nullable(
        Names,
        'a list of at most 1000 networks in shared VRFs that are delegated to the tenant, each by id, name, or CIDR',
      ),
    ),
    addresses: Most("the maximum number of addresses across all of the tenant's networks; default: unlimited"),
    prefixes: Most(`the maximum number of delegated prefixes; default: ${PREFIXES_RULE}`),
    requests: Most(REQUESTS_RULE),
  },
  {
    description:
      'a JSON object such as {"name":"acme","vrfs":["blue"]}; an omitted field keeps its value, and null clears it',
  },
);
export type TenantRequest = Static<typeof TenantRequest>;

export const Tenant = Type.Object({
  name: Type.String(),
  vrfs: Type.Array(Type.String()),
  networks: Type.Array(Type.String(), { description: 'ids' }),
  ...QUOTA,
});
export type Tenant = Static<typeof Tenant>;
export const TenantList = Type.Array(Tenant);
