import { PoolError } from '../base/errors.ts';
import { defaultOf, type SettingValues } from './setting-values.ts';

export interface SiteDnsSettings {
  readonly host: string;
  readonly port: number;
  readonly keyFile: string;
  /** The zone names, in lower case and without a final dot. */
  readonly zones: readonly string[];
  /** The name that marks DNS records as belonging to this installation. */
  readonly owner: string;
  /** Only one VRF is published, because different VRFs may use the same addresses. */
  readonly vrf: string;
}

/** @returns undefined without any of the settings. @throws PoolError `usage` */
export function siteDnsSettings(values: SettingValues): SiteDnsSettings | undefined {
  const server = values.get('dns-server');
  const keyFile = values.get('dns-key-file');
  const zones = values.get('dns-zones');
  const owner = values.get('dns-owner');
  const vrf = values.get('dns-vrf');
  if (server && keyFile !== undefined && zones && owner !== undefined) {
    return { ...server, keyFile, zones, owner, vrf: vrf ?? defaultOf('dns-vrf') };
  }
  if ((server ?? keyFile ?? zones ?? owner ?? vrf) === undefined) return undefined;
  const missing = [
    ...(server ? [] : ['--dns-server HOST']),
    ...(keyFile === undefined ? ['--dns-key-file FILE'] : []),
    ...(zones ? [] : ['--dns-zones ZONES']),
    ...(owner === undefined ? ['--dns-owner NAME (a name that no other installation of ippool uses)'] : []),
  ];
  throw new PoolError('usage', `DNS updates also need ${missing.join(', ')}`, {
    field: missing[0]?.split(' ')[0] ?? '',
  });
}
