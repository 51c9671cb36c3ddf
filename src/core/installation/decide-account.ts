import { PoolError } from '../../base/errors.ts';
import type { AccountFacts, AccountRemoved, AccountSet, InstallationOrigin } from './events.ts';
import type { InstallationState } from './state.ts';

/** The complete new contents of an account. Fields that are absent here are removed. */
export interface AccountSpec extends AccountFacts {
  readonly key: string;
  /** Set by an import: when the account was first created, in milliseconds since 1970. It is ignored if the account exists. */
  readonly created_at?: number;
}

/** Adds or replaces an account; no event if nothing is different. */
export function decideSetAccount(
  { accounts }: InstallationState,
  { key, created_at: imported, ...facts }: AccountSpec,
  origin: InstallationOrigin,
): AccountSet[] {
  const known = accounts.get(key);
  const created_at = known ? (known.created_at ?? known.at) : imported;
  const event = {
    type: 'account_set',
    account: key,
    ...facts,
    ...(created_at !== undefined && { created_at }),
  } as const;
  if (known && serializeFacts(known) === serializeFacts({ ...event, ...origin })) return [];
  return [{ ...event, ...origin }];
}

/** Removes an account. Networks that refer to its key keep that reference. @throws PoolError `account_not_found` */
export function decideRemoveAccount(
  { accounts }: InstallationState,
  key: string,
  origin: InstallationOrigin,
): AccountRemoved[] {
  if (accounts.has(key)) return [{ type: 'account_removed', account: key, ...origin }];
  throw accountNotFound(key);
}

/** The error for a key that no account has. */
export function accountNotFound(key: string): PoolError {
  const account = key.slice(0, 128);
  return new PoolError('account_not_found', `Account ${account} not found: see ippool account list`, { account });
}

function serializeFacts({ at: _, actor: __, request_id: ___, created_at: ____, ...facts }: AccountSet): string {
  return JSON.stringify(Object.entries(facts).sort(([a], [b]) => (a < b ? -1 : 1)));
}
