import type { ProviderSettings } from './provider.ts';
import { textSetting } from './setting.ts';

/** A setting that names a file in the folder of secrets; undefined if it is absent. @throws PoolError `invalid_request` */
export function secretSetting(settings: ProviderSettings, name: string): string | undefined {
  return textSetting(
    settings,
    name,
    /^\w[\w.-]{0,127}$/,
    'the name of a file in the --secrets folder, not the secret itself',
  );
}
