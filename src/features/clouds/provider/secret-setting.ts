import type { ProviderSettings } from './provider.ts';
import { textSetting } from './setting.ts';

/** Matches a plain file name, which excludes paths and hidden files. */
export const SECRET_FILE_NAME = /^\w[\w.-]{0,127}$/;

/** A setting that names a file in the folder of secrets; undefined if it is absent. @throws PoolError `invalid_request` */
export function secretSetting(settings: ProviderSettings, name: string): string | undefined {
  return textSetting(
    settings,
    name,
    SECRET_FILE_NAME,
    'the name of a file in the --secrets folder, not the secret itself',
  );
}
