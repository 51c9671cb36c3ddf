import { PoolError } from '../../../base/errors.ts';
import type { ProviderSettings } from './provider.ts';

/** The error for a setting. It does not quote the value, which may be a secret that was pasted in the wrong place. */
export function invalidSetting(name: string, rule: string): PoolError {
  return new PoolError('invalid_request', `settings.${name} must be ${rule}`, { field: `settings.${name}` });
}

/** Returns a setting, or undefined if it is absent. @throws PoolError `invalid_request` with `rule` if it does not match `form` */
export function textSetting(settings: ProviderSettings, name: string, form: RegExp, rule: string): string | undefined {
  const value = settings[name];
  if (value !== undefined && !form.test(value)) throw invalidSetting(name, rule);
  return value;
}

/** Like {@link textSetting}, but for a comma-separated list. Each value must match `form`, and duplicates are dropped. */
export function listSetting(
  settings: ProviderSettings,
  name: string,
  form: RegExp,
  rule: string,
): string[] | undefined {
  const values = settings[name]?.split(',').map((value) => value.trim());
  if (values?.some((value) => !form.test(value))) throw invalidSetting(name, rule);
  return values && [...new Set(values)];
}
