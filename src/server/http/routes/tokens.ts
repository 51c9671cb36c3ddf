import type { TOKEN_OPERATIONS } from '../../../api/operations/tokens.ts';
import type { Tenant as TenantResponse, Token as TokenResponse } from '../../../api/schemas/tokens.ts';
import type { CallerQuota } from '../../../core/access/quota.ts';
import { timeField } from '../../../api/validation/fields.ts';
import type { TenantSet, Token, Tokens } from '../../../core/tokens.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { respondAll } from '../pagination.ts';
import { respondEmpty, respondJson } from '../respond.ts';
import { newIdKey, newSecret, secretDigestOf } from '../../../base/process/secret.ts';

interface Services {
  readonly tokens: Tokens;
}

/** The handlers of tokens and tenants. The use cases get only the hash of a token's secret. */
export function tokenHandlers({ tokens }: Services): Handlers<typeof TOKEN_OPERATIONS> {
  return {
    'GET /api/v1/tokens': async (ctx) => {
      await respondAll(ctx, (await tokens.list(scopeOf(ctx))).map(viewToken));
    },

    'POST /api/v1/tokens': async (ctx, { body }) => {
      const { name, role, networks, tenant, own = false, addresses, prefixes, requests, expires_at } = body;
      const secret = body.secret ?? newSecret();
      const token = await tokens.add(scopeOf(ctx), {
        name,
        digest: secretDigestOf(secret),
        role,
        networks: networks ?? undefined,
        tenant: tenant ?? undefined,
        own,
        addresses: addresses ?? undefined,
        prefixes: prefixes ?? undefined,
        requests: requests ?? undefined,
        expires_at: expires_at === undefined || expires_at === null ? undefined : timeField('expires_at', expires_at),
        id_key: newIdKey(),
      });
      respondJson(ctx, 201, { ...viewToken(token), secret });
    },

    'GET /api/v1/tenants': async (ctx) => {
      await respondAll(ctx, (await tokens.tenants(scopeOf(ctx))).map(viewTenant));
    },

    'POST /api/v1/tenants': async (ctx, { body }) => {
      respondJson(ctx, 200, viewTenant(await tokens.setTenant(scopeOf(ctx), { ...body, id_key: newIdKey() })));
    },

    'DELETE /api/v1/tenants/{tenant}': async (ctx, { params }) => {
      await tokens.removeTenant(scopeOf(ctx), params.tenant);
      respondEmpty(ctx);
    },

    'DELETE /api/v1/tokens/{token}': async (ctx, { params }) => {
      await tokens.revoke(scopeOf(ctx), params.token);
      respondEmpty(ctx);
    },

    'POST /api/v1/tokens/{token}/rotate': async (ctx, { params, body }) => {
      const secret = body?.secret ?? newSecret();
      const graceMs = (body?.grace_seconds ?? 0) * 1000;
      const token = await tokens.rotate(scopeOf(ctx), params.token, secretDigestOf(secret), graceMs);
      respondJson(ctx, 200, { ...viewToken(token), secret });
    },
  };
}

function viewTenant({ name, vrfs, networks, ...quota }: TenantSet): TenantResponse {
  return { name, vrfs: vrfs.map(([vrf]) => vrf), networks: networks.map(([id]) => id), ...viewQuota(quota) };
}

function viewToken({
  id,
  name,
  role,
  networks,
  tenant,
  own,
  created_at,
  created_by,
  expires_at,
  ...quota
}: Token): TokenResponse {
  return {
    id,
    name,
    role,
    networks: networks ? [...networks] : null,
    tenant: tenant ?? null,
    own,
    ...viewQuota(quota),
    created_at: new Date(created_at).toISOString(),
    created_by,
    expires_at: expires_at === undefined ? null : new Date(expires_at).toISOString(),
  };
}

function viewQuota({ addresses, prefixes, requests }: CallerQuota) {
  return { addresses: addresses ?? null, prefixes: prefixes ?? null, requests: requests ?? null };
}
