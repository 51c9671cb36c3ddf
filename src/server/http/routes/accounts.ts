import { type Account, type AccountRecord, type AccountRequest, MAX_REGIONS } from '../../../api/schemas/accounts.ts';
import { changeEntries, changeList, withinLimit } from '../../../base/collections/list-change.ts';
import { MAX_LABELS } from '../../../core/own-labels.ts';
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

    'POST /api/v1/accounts': async (ctx, { query, body }) => {
      const amend = query.merge ? (known: AccountSet) => changedSpecOf(body, known) : undefined;
      respondJson(ctx, 200, viewAccount(await accounts.set(scopeOf(ctx), changedSpecOf(body), amend)));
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

/** Converts a request, with its changes of single items. @param known the account whose other fields stay */
function changedSpecOf({ region_changes, label_changes, ...body }: AccountRequest, known?: AccountSet): AccountSpec {
  const { name, provider, external_id, description, platform, tier, environment, regions, labels } = known ?? {};
  const kept = { name, provider, description, platform, tier, environment, regions, labels };
  const all = {
    ...kept,
    ...body,
    external_id: 'external_id' in body || 'ext_id' in body ? body.external_id : external_id,
  };

  const changedRegions = region_changes ? changeList(all.regions, region_changes) : all.regions;
  const changedLabels = changeEntries(Object.entries(all.labels ?? {}), label_changes ?? {});
  return accountSpecOf({
    ...all,
    regions: withinLimit([...(changedRegions ?? [])], MAX_REGIONS, 'regions'),
    labels: Object.fromEntries(label_changes ? withinLimit(changedLabels, MAX_LABELS, 'labels') : changedLabels),
  } as AccountRequest);
}

/** Converts the account in a request or in a row of an import. */
export function accountSpecOf({ created_at, ext_id, ...rest }: AccountRequest & Partial<AccountRecord>): AccountSpec {
  const facts = { ...rest, external_id: rest.external_id ?? ext_id ?? null };
  // An empty text, list, or object means none.
  const known = Object.entries(facts).filter(([, value]) => Object.keys(value ?? {}).length > 0);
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
