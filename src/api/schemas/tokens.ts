import type { Static } from 'typebox';
import * as Type from 'typebox';
import { Most, PREFIXES_RULE, Time } from './networks.ts';
import { nullable } from '../schema.ts';

// Tokens: who may call the API, and what for.

export const SECRET_RULE = '32 to 256 letters, digits, and _ ~ + / = -';

/** Without dots, which tell an access token of OpenID Connect from ours. */
const Secret = Type.String({ pattern: '^[\\w~+/=-]{32,256}$', description: SECRET_RULE });

const REQUESTS_RULE = 'how many requests within a minute, except releases; null: no limit of its own';

export const TokenRequest = Type.Object(
  {
    name: Type.String({
      pattern: '^[A-Za-z0-9][A-Za-z0-9._@-]{0,63}$',
      description: '1 to 64 letters, digits, and . _ @ -, such as hv-7; the audit log names it',
    }),
    role: Type.String({
      maxLength: 16,
      description: 'viewer, auditor, allocator, operator, admin, or backup; read is a viewer, and write an operator',
    }),
    networks: Type.Optional(
      nullable(
        Type.Array(Type.String({ minLength: 1, maxLength: 64 }), { minItems: 1, maxItems: 1000 }),
        'a list of the networks that it is limited to, each by id, name, or CIDR',
      ),
    ),
    tenant: Type.Optional(
      nullable(Type.String({ minLength: 1, maxLength: 64, description: 'the tenant whose networks it may see' })),
    ),
    own: Type.Optional(
      Type.Boolean({ description: 'true: it sees and changes only allocations whose host is its name; default false' }),
    ),
    addresses: Most('how many addresses it holds at most, in all networks together; default: any number'),
    prefixes: Most(`the same for delegated prefixes; ${PREFIXES_RULE}`),
    requests: Most(REQUESTS_RULE),
    expires_at: Type.Optional(
      nullable(Type.String({ maxLength: 40, description: 'a future RFC 3339 time with an offset, or a future date' })),
    ),
    secret: Type.Optional(nullable(Secret, `a secret that was made elsewhere: ${SECRET_RULE}`)),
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
        description: 'whole seconds for which the old secret is still accepted, at most 30 days; default 0',
      }),
    ),
  },
  { description: 'a JSON object such as {"grace_seconds":3600}' },
);
export type RotateRequest = Static<typeof RotateRequest>;

const QUOTA = {
  addresses: Type.Union([Type.Integer(), Type.Null()], { description: 'at most; null: any number' }),
  prefixes: Type.Union([Type.Integer(), Type.Null()], { description: `at most; null: ${PREFIXES_RULE}` }),
  requests: Type.Union([Type.Integer(), Type.Null()], { description: REQUESTS_RULE }),
} as const;

const fields = {
  id: Type.String(),
  name: Type.String(),
  role: Type.String(),
  networks: Type.Union([Type.Array(Type.String()), Type.Null()], { description: 'ids; null: all networks' }),
  tenant: Type.Union([Type.String(), Type.Null()], { description: 'null: it may see the networks of all tenants' }),
  own: Type.Boolean({ description: 'whether it sees only allocations whose host is its name' }),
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
  secret: Type.String({ description: 'for the header Authorization: Bearer; it is not stored, and never shown again' }),
});
export type NewToken = Static<typeof NewToken>;

const TENANT_RULE = '1 to 64 letters, digits, and . _ @ -, such as acme';
const Names = Type.Array(Type.String({ minLength: 1, maxLength: 64 }), { maxItems: 1000 });

export const TenantRequest = Type.Object(
  {
    name: Type.String({ pattern: '^[A-Za-z0-9][A-Za-z0-9._@-]{0,63}$', description: TENANT_RULE }),
    vrfs: Type.Optional(nullable(Names, 'a list of the VRFs that belong to it')),
    networks: Type.Optional(
      nullable(Names, 'a list of the networks in shared VRFs that are delegated to it, each by id, name, or CIDR'),
    ),
    addresses: Most('how many addresses it has at most, in all of its networks together; default: any number'),
    prefixes: Most(`the same for delegated prefixes; ${PREFIXES_RULE}`),
    requests: Most(REQUESTS_RULE),
  },
  { description: 'a JSON object such as {"name":"acme","vrfs":["blue"]}' },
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
