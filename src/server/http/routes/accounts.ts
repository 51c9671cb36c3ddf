import type { Account, AccountRecord, AccountRequest } from '../../../api/schemas/accounts.ts';
import { timeField } from '../../../api/validation/fields.ts';
import type { ACCOUNT_OPERATIONS } from '../../../api/operations/accounts.ts';
import type { AccountSet, AccountSpec, Accounts } from '../../../features/clouds/service/accounts.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { respondAll } from '../pagination.ts';
import { respondEmpty, respondJson } from '../respond.ts';

interface Services {
  readonly accounts: Accounts;
}

/** The handlers of accounts. */
export function accountHandlers({ accounts }: Services): Handlers<typeof ACCOUNT_OPERATIONS> {
  return {
    'GET /api/v1/accounts': async (ctx) => {
      await respondAll(ctx, accounts.list(scopeOf(ctx)).map(viewAccount));
    },

    'POST /api/v1/accounts': async (ctx, { body }) => {
      respondJson(ctx, 200, viewAccount(await accounts.set(scopeOf(ctx), accountSpecOf(body))));
    },

    'GET /api/v1/accounts/{account}': (ctx, { params }) => {
      respondJson(ctx, 200, viewAccount(accounts.get(scopeOf(ctx), params.account)));
    },

    'DELETE /api/v1/accounts/{account}': async (ctx, { params }) => {
      await accounts.remove(scopeOf(ctx), params.account);
      respondEmpty(ctx);
    },
  };
}

/** Converts the account in a request or in a row of an import. */
export function accountSpecOf({ created_at, ext_id, ...rest }: AccountRequest & Partial<AccountRecord>): AccountSpec {
  const facts = { ...rest, external_id: rest.external_id ?? ext_id ?? null };
  // An empty text, list, or object means none.
  const known = Object.entries(facts).filter(([, value]) => value !== null && Object.keys(value).length > 0);
  const time = created_at === undefined ? {} : { created_at: timeField('created_at', created_at) };
  return { ...Object.fromEntries(known), ...time } as AccountSpec;
}

function viewAccount({ account: key, at, created_at = at, ...facts }: AccountSet): Account {
  const { name = '', provider = key.split(':')[0] ?? '', external_id = '', description = '' } = facts;
  const { platform = '', tier = null, environment = '', regions = [], labels } = facts;
  return {
    key,
    name,
    provider,
    external_id,
    description,
    platform,
    tier,
    environment,
    regions: [...regions],
    ...(labels && { labels }),
    created_at: new Date(created_at).toISOString(),
    updated_at: new Date(at).toISOString(),
  };
}
