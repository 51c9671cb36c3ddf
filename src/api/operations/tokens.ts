import {
  NewToken,
  RotateRequest,
  Tenant,
  TenantList,
  TenantRequest,
  Token,
  TokenList,
  TokenRequest,
} from '../schemas/tokens.ts';
import { ACTOR, CHANGE, type Operations } from './operation.ts';
import { path, TEXT } from './parameter.ts';

const token = path('token', 'the id or the name of the token', TEXT);

/** Tokens, with which callers identify themselves, and the tenants that they belong to. */
export const TOKEN_OPERATIONS = {
  '/api/v1/tokens': {
    get: {
      summary: 'List tokens, without their secrets',
      permission: 'admin',
      rateClass: 'read',
      responses: { 200: TokenList },
      lines: Token,
      errors: [400, 503],
    },
    post: {
      summary: 'Create a token; once a token exists, every request needs one',
      permission: 'admin',
      rateClass: 'network',
      parameters: [ACTOR],
      body: TokenRequest,
      responses: { 201: NewToken },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/tenants': {
    get: {
      summary: 'List tenants',
      permission: 'admin',
      rateClass: 'read',
      responses: { 200: TenantList },
      lines: Tenant,
      errors: [400, 503],
    },
    post: {
      summary: 'Create a tenant, or replace its VRFs, networks, and quotas',
      permission: 'admin',
      rateClass: 'network',
      parameters: [ACTOR],
      body: TenantRequest,
      responses: { 200: Tenant },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/tenants/{tenant}': {
    delete: {
      summary: 'Delete a tenant that has no tokens; its networks are kept',
      permission: 'admin',
      rateClass: 'network',
      parameters: [path('tenant', 'the name of the tenant', TEXT), ACTOR],
      responses: { 204: null },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
  '/api/v1/tokens/{token}': {
    delete: {
      summary: 'Revoke a token immediately on every node',
      permission: 'admin',
      rateClass: 'network',
      parameters: [token, ACTOR],
      responses: { 204: null },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
  '/api/v1/tokens/{token}/rotate': {
    post: {
      summary: 'Give a token a new secret',
      permission: 'admin',
      rateClass: 'network',
      parameters: [token, ACTOR],
      body: RotateRequest,
      isBodyOptional: true,
      responses: { 200: NewToken },
      errors: [400, 404, 413, 415, ...CHANGE],
    },
  },
} as const satisfies Operations;
