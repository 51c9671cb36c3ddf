import { readSettingsText } from '../../config/input-file.ts';
import type { SiteDnsSettings } from '../../config/site-dns-settings.ts';
import { parseKey } from '../../features/hypervisors/site-dns/key.ts';
import { DnsServer } from '../../features/hypervisors/site-dns/server.ts';
import { SiteDns, type SiteDnsOptions } from '../../features/hypervisors/site-dns/site-dns.ts';

type Parts = Pick<SiteDnsOptions, 'pool' | 'renumberings' | 'tenants' | 'barrier' | 'isLeader' | 'log'>;

/** @throws PoolError `usage` if the key file is unreadable or invalid */
export function siteDnsOf({ host, port, keyFile, ...settings }: SiteDnsSettings, parts: Parts): SiteDns {
  const key = parseKey(readSettingsText(keyFile, '--dns-key-file'), keyFile);
  const server = new DnsServer({ host, port, key, now: () => Date.now() });
  return new SiteDns({ ...settings, ...parts, server, clock: () => performance.now() });
}
