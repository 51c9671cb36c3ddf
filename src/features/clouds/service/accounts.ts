import { CLOUD_FIELDS } from '../../../api/values/cloud-fields.ts';
import {
  accountNotFound,
  type AccountSpec,
  decideRemoveAccount,
  decideSetAccount,
} from '../../../core/installation/decide-account.ts';
import type { AccountSet, InstallationOrigin } from '../../../core/installation/events.ts';
import { isLimited, requireWholeSite, type Scope } from '../../../core/engine/scope/scope.ts';
import type { Core } from '../../../core/engine/core.ts';

export type { AccountSet, AccountSpec };

/** The use cases of accounts. The `account` field of a network refers to an account by its key. */
export class Accounts {
  readonly #core: Core;

  constructor(core: Core) {
    this.#core = core;
  }

  /** Returns the accounts, sorted by key. A limited scope sees only the accounts that its networks use. */
  list(scope: Scope): AccountSet[] {
    const { installation, visibility } = this.#core;
    const all = [...installation.accounts.values()].sort((a, b) => (a.account < b.account ? -1 : 1));
    if (!isLimited(scope)) return all;
    const used = new Set(visibility.blocks(scope).map(({ settings }) => settings.meta?.account));
    return all.filter(({ account }) => used.has(account));
  }

  /** Whether a scope can see a cloud account, or a network or container with one of the {@link CLOUD_FIELDS}. */
  hasCloudFields(scope: Scope): boolean {
    const { installation, visibility } = this.#core;
    // Even a lease file has an account, such as onprem:router.
    if (!isLimited(scope) && [...installation.accounts.keys()].some((key) => !key.startsWith('onprem:'))) return true;
    return visibility
      .blocks(scope)
      .some(({ settings: { meta } }) => CLOUD_FIELDS.some((name) => meta?.[name] !== undefined));
  }

  /** @throws PoolError `account_not_found`, also if the account exists but the caller may not see it */
  get(scope: Scope, key: string): AccountSet {
    const found = this.list(scope).find(({ account }) => account === key);
    if (!found) throw accountNotFound(key);
    return found;
  }

  /**
   * Adds an account, or replaces all of its fields.
   *
   * @param amend derives the fields of an existing account from its present ones, and is then used instead of `spec`
   */
  async set(scope: Scope, spec: AccountSpec, amend?: (known: AccountSet) => AccountSpec): Promise<AccountSet> {
    requireWholeSite(scope, 'accounts');
    const { installation, changes } = this.#core;
    const [event] = await changes.run(scope, (origin) => {
      const known = installation.accounts.get(spec.key);
      return decideSetAccount(installation, known && amend ? amend(known) : spec, origin);
    });
    return event ?? (installation.accounts.get(spec.key) as AccountSet);
  }

  /** Adds or replaces the accounts of an export in one commit. @returns the number of accounts that are new or changed */
  async restore(scope: Scope, specs: readonly AccountSpec[], dryRun: boolean): Promise<number> {
    if (specs.length === 0) return 0;
    requireWholeSite(scope, 'accounts');
    const { installation, changes } = this.#core;
    const decide = (origin: InstallationOrigin) =>
      specs.flatMap((spec) => decideSetAccount(installation, spec, origin));
    if (dryRun) return decide({ at: 0, actor: scope.actor, request_id: scope.requestId }).length;
    return (await changes.run(scope, decide)).length;
  }

  /** Removes an account. Networks that refer to it keep its key. @throws PoolError `account_not_found` */
  async remove(scope: Scope, key: string): Promise<void> {
    requireWholeSite(scope, 'accounts');
    await this.#core.changes.run(scope, (origin) => decideRemoveAccount(this.#core.installation, key, origin));
  }
}
