import type { DriftRuleMatch, Effects, StoredDriftRule } from '../../../observed/records/events.ts';
import { PoolError } from '../../../../base/errors.ts';
import { requireWholeSite, type Scope } from '../../../../core/engine/scope/scope.ts';
import type { DriftOptions } from './options.ts';

export interface RuleSpec extends DriftRuleMatch, Effects {
  readonly name: string;
}

/** The number of rules is limited, because each drift is matched against every rule. */
const MAX_RULES = 100;

/** Manages the rules that set the VRF of an observed network, the severity of a drift, and how long an address may go unseen. */
export class DriftRules {
  readonly #options: DriftOptions;

  constructor(options: DriftOptions) {
    this.#options = options;
  }

  /** Returns the rules in the order in which they apply. @throws PoolError `forbidden` */
  async list(scope: Scope): Promise<RuleSpec[]> {
    requireWholeSite(scope, 'rules');
    await this.#options.transactions.latest(scope);
    return this.#options.records.rules.map(toSpec);
  }

  /**
   * Adds a rule, or replaces the one with its name. With `merge`, that rule keeps the omitted fields.
   *
   * @throws PoolError `forbidden`, `invalid_request`, `quota_exceeded`
   */
  async set(
    scope: Scope,
    given: RuleSpec,
    { merge }: { readonly merge?: boolean | undefined } = {},
  ): Promise<RuleSpec> {
    requireWholeSite(scope, 'rules');
    const { changes, records } = this.#options;

    let spec = given;
    await changes.run(scope, (origin): StoredDriftRule[] => {
      const known = records.rules.find(({ name }) => name === given.name);
      spec = merge && known ? { ...toSpec(known), ...given } : given;
      refuseIdle(spec);
      if (!known && records.rules.length >= MAX_RULES) {
        throw new PoolError(
          'quota_exceeded',
          `The limit of ${MAX_RULES} drift rules is reached: remove one first (ippool rule list)`,
        );
      }
      return known && serializeSpec(toSpec(known)) === serializeSpec(spec)
        ? []
        : [{ type: 'drift_rule_set', ...spec, ...origin }];
    });
    return spec;
  }

  /** @throws PoolError `forbidden`, `rule_not_found` */
  async remove(scope: Scope, text: string): Promise<void> {
    requireWholeSite(scope, 'rules');
    const { changes, records } = this.#options;
    await changes.run(scope, (origin) => {
      if (records.rules.some(({ name }) => name === text)) {
        return [{ type: 'drift_rule_removed', name: text, ...origin }];
      }
      const rule = text.slice(0, 64);
      throw new PoolError('rule_not_found', `Rule ${rule} not found: see ippool rule list`, { rule });
    });
  }
}

/** Refuses a rule that sets nothing, or that has a setting which could never apply to the rule's kind of drift. */
function refuseIdle({ kind, to_vrf, severity, unseen_days }: RuleSpec): void {
  if ((to_vrf ?? severity ?? unseen_days) === undefined) {
    const text = 'The rule sets nothing: add severity, to_vrf, or unseen_days';
    throw new PoolError('invalid_request', text, { field: 'severity' });
  }
  if (kind === undefined || (to_vrf === undefined && (unseen_days === undefined || kind === 'unseen'))) return;
  const text = `kind is invalid: it cannot be combined with ${to_vrf === undefined ? 'unseen_days' : 'to_vrf'}; omit it, or create two rules`;
  throw new PoolError('invalid_request', text, { field: 'kind' });
}

function toSpec({ type: _, at: __, actor: ___, request_id: ____, ...spec }: StoredDriftRule): RuleSpec {
  return spec;
}

function serializeSpec(spec: RuleSpec): string {
  return JSON.stringify(spec, Object.keys(spec).sort());
}
