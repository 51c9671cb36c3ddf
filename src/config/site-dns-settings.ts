import { PoolError } from '../errors.ts';
import { parseAddress } from '../net/address.ts';
import { dnsName, isHostName } from '../net/host-name.ts';
import { DEFAULT_VRF, isVrfName, VRF_RULE } from '../net/vrf.ts';
import type { SettingValues } from './setting-values.ts';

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
  const server = values.text('dns-server', parseServer, 'must be a host with an optional port, such as 10.0.0.53:53');
  const keyFile = values.text('dns-key-file', (text) => text || undefined, 'must be a file');
  const zones = values.text('dns-zones', parseZones, 'must be zone names, such as vm.example.com,10.in-addr.arpa');
  const ownerRule = 'must be 1 to 63 letters, digits, dots, hyphens, or underscores';
  const owner = values.text('dns-owner', (text) => (/^[\w.-]{1,63}$/.test(text) ? text : undefined), ownerRule);
  const vrf = values.text('dns-vrf', (text) => (isVrfName(text) ? text : undefined), `must be ${VRF_RULE}`);
  if (server && keyFile !== undefined && zones && owner !== undefined)
    return { ...server, keyFile, zones, owner, vrf: vrf ?? DEFAULT_VRF };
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

function parseServer(text: string): Pick<SiteDnsSettings, 'host' | 'port'> | undefined {
  if (parseAddress(text)) return { host: text, port: 53 };
  const [, bracketed, plain = '', digits = '53'] = /^(?:\[(.+)\]|([^:]+))(?::(\d{1,5}))?$/.exec(text) ?? [];
  const isValid = bracketed === undefined ? isHostName(plain) : parseAddress(bracketed)?.family === 6;
  const port = Number(digits);
  return isValid && port >= 1 && port <= 65_535 ? { host: bracketed ?? plain, port } : undefined;
}

function parseZones(text: string): string[] | undefined {
  if (text === 'none') return undefined; // `none` stands for an empty array, and a zone is required
  const zones = text.split(',').map((part) => dnsName(part.trim()));
  return zones.every((zone) => zone !== undefined) ? [...new Set(zones)] : undefined;
}
