import { PoolError } from '../../base/errors.ts';
import { RULE_NAMES, type RuleName } from './finding.ts';

/** Records which health check rules are turned off, either globally or for one tenant. */
export class RuleSwitches {
  /** The switches by `RULE` or `TENANT/RULE`. A tenant's switch takes precedence. */
  readonly #isOn = new Map<string, boolean>();

  /** @param texts such as `naming=off`, or `acme/naming=on` @throws PoolError `usage` */
  constructor(texts: readonly string[] = []) {
    for (const text of texts) {
      const [, key = '', rule, state] = /^((?:.+\/)?(\w+))=(on|off)$/.exec(text) ?? [];
      if (!RULE_NAMES.some((name) => name === rule)) {
        const rules = `the rules are ${RULE_NAMES.join(', ')}`;
        const example = 'it must be RULE=off or TENANT/RULE=on';
        throw new PoolError('usage', `--checks ${text}: ${example}, and ${rules}`, { field: '--checks' });
      }
      this.#isOn.set(key, state === 'on');
    }
  }

  /** @param tenant undefined if the network belongs to no tenant */
  isOn(rule: RuleName, tenant: string | undefined): boolean {
    return this.#isOn.get(`${tenant ?? ''}/${rule}`) ?? this.#isOn.get(rule) ?? true;
  }
}
