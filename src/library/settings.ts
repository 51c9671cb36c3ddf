import { suggestionFor } from '../api/unknown-names/suggestion.ts';
import type { Config } from '../config/config.ts';
import { loadConfig, type Raw } from '../config/load.ts';
import { SERVE_SETTINGS, type SettingName, type SettingRows } from '../config/settings.ts';
import { PoolError } from '../base/errors.ts';
import type { Settings } from './types.ts';

type OptionName = Extract<SettingRows[SettingName], { option: string }>['option'];
/** Compiles only if `Settings` in types.ts has the `option` of each row in config/settings.ts, and no other. */
type Options = Pick<Settings, OptionName> & Record<Exclude<keyof Settings, OptionName>, never>;

/** Checks the options as the server checks its flags. The environment belongs to the caller, and is not read. @throws PoolError `usage` */
export function libraryConfigOf(settings: Options): Config {
  const flags = Object.fromEntries(Object.entries(settings).map(([name, value]) => [flagOf(name), value])) as Raw;
  return { ...loadConfig(flags, undefined, {}, ''), hasConsole: false, metrics: 'off' };
}

function flagOf(name: string): string {
  const setting = SERVE_SETTINGS.find(({ option }) => option === name);
  if (setting) return setting.name;
  const options = SERVE_SETTINGS.flatMap(({ option }) => option ?? []);
  const similar = suggestionFor(name, options, () => false);
  const remedy = similar === undefined ? 'see docs/guides/library.md for all options' : `did you mean ${similar}?`;
  throw new PoolError('usage', `Unknown option ${JSON.stringify(name)}: ${remedy}`, { field: name });
}
