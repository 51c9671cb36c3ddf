import type { ProviderSettings } from '../provider.ts';
import { secretSetting } from '../secret-setting.ts';
import { invalidSetting, listSetting } from '../setting.ts';

export const SETTINGS = {
  subscriptions: 'comma-separated subscription IDs',
  regions: 'comma-separated regions, such as westeurope,eastus',
  credentials: 'a secret with a service principal, as az ad sp create-for-rbac --json-auth prints it',
  ca: "a secret with CA certificates in PEM format, such as those of a TLS-inspecting proxy; default: the system's CAs",
} as const;

export interface AzureSettings {
  /** At least one of each. */
  readonly subscriptions: readonly string[];
  readonly regions: readonly string[];
  /** The names of secrets. */
  readonly credentials: string;
  readonly ca: string | undefined;
}

/** @throws PoolError `invalid_request`, which names the setting */
export function parseSettings(settings: ProviderSettings): AzureSettings {
  const list = (name: string, form: RegExp, rule: string) => {
    const values = listSetting(settings, name, form, rule);
    if (!values) throw invalidSetting(name, rule);
    return values;
  };
  const uuid = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
  const subscriptions = list('subscriptions', uuid, 'comma-separated lowercase UUIDs');
  const regions = list('regions', /^[a-z][a-z0-9]{0,63}$/, SETTINGS.regions);
  const credentials = secretSetting(settings, 'credentials');
  if (credentials === undefined) throw invalidSetting('credentials', 'the name of a secret with a service principal');
  return { subscriptions, regions, credentials, ca: secretSetting(settings, 'ca') };
}
