import type { DriftKind } from '../kind.ts';
import type { Resource } from '../resource.ts';
import type { Effects, StoredDriftRule } from './events.ts';

/** The provider, location, and tags that drift rules are matched against. */
export interface RuleSubject {
  readonly provider?: string | undefined;
  readonly account?: string | undefined;
  readonly region?: string | undefined;
  readonly resource?: Pick<Resource, 'tags'> | undefined;
}

/** Returns the effect from the first matching rule that sets it, if any. @param kind the kind of drift, if the lookup is for a drift */
export function findEffect<Name extends keyof Effects>(
  rules: readonly StoredDriftRule[],
  effect: Name,
  subject: RuleSubject,
  kind?: DriftKind,
): Effects[Name] | undefined {
  for (const rule of rules) {
    if (rule[effect] !== undefined && (rule.kind ?? kind) === kind && matches(rule, subject)) return rule[effect];
  }
  return undefined;
}

function matches({ provider, account, region, tag }: StoredDriftRule, subject: RuleSubject): boolean {
  if ((provider ?? subject.provider) !== subject.provider) return false;
  if ((account ?? subject.account) !== subject.account) return false;
  if ((region ?? subject.region) !== subject.region) return false;
  if (tag === undefined) return true;
  return Object.entries(subject.resource?.tags ?? {}).some(([name, value]) => [name, `${name}=${value}`].includes(tag));
}
