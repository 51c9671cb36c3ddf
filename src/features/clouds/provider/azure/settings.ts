import type { ProviderSettings } from '../provider.ts';
import { secretSetting } from '../secret-setting.ts';
import { invalidSetting, listSetting, textSetting } from '../setting.ts';

export const AZURE_SETTINGS = {
  subscriptions: 'comma-separated subscription IDs',
  regions: 'comma-separated regions, such as westeurope,eastus',
  credentials: 'the name of a secret with a service principal, as az ad sp create-for-rbac --json-auth prints it',
  identity: "managed or workload: use the server's own identity instead of credentials",
  default_outbound_access: 'true: VMs in the subnets that ippool creates get implicit internet access; default: false',
  ca: "the name of a secret with CA certificates in PEM format, such as those of a TLS-inspecting proxy; default: the system's CAs",
} as const;

export type IdentityKind = 'managed' | 'workload';

export interface AzureSettings {
  /** There is at least one subscription and at least one region. */
  readonly subscriptions: readonly string[];
  readonly regions: readonly string[];
  /** The name of a secret with a service principal, or the kind of the server's own identity. */
  readonly login: { readonly secret: string } | { readonly identity: IdentityKind };
  readonly hasOutboundAccess: boolean;
  /** The name of the secret with the CA certificates. */
  readonly ca: string | undefined;
}

/** @throws PoolError `invalid_request`, which names the setting */
export function parseAzureSettings(settings: ProviderSettings): AzureSettings {
  const list = (name: string, form: RegExp, rule: string) => {
    const values = listSetting(settings, name, form, rule);
    if (!values) throw invalidSetting(name, rule);
    return values;
  };
  const uuid = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
  const subscriptions = list('subscriptions', uuid, 'comma-separated lowercase UUIDs');
  const regions = list('regions', /^[a-z][a-z0-9]{0,63}$/, AZURE_SETTINGS.regions);
  const hasOutboundAccess =
    textSetting(settings, 'default_outbound_access', /^(true|false)$/, 'true or false') === 'true';
  return { subscriptions, regions, login: loginOf(settings), hasOutboundAccess, ca: secretSetting(settings, 'ca') };
}

function loginOf(settings: ProviderSettings): AzureSettings['login'] {
  const secret = secretSetting(settings, 'credentials');
  const identity = textSetting(settings, 'identity', /^(managed|workload)$/, 'managed or workload');
  if (secret !== undefined && identity !== undefined) {
    throw invalidSetting('identity', 'omitted if settings.credentials is set');
  }
  if (secret !== undefined) return { secret };
  if (identity !== undefined) return { identity: identity as IdentityKind };
  throw invalidSetting('credentials', 'the name of a secret with a service principal, unless settings.identity is set');
}
