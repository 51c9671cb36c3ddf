import { PoolError } from '../base/errors.ts';
import type { BackendSetting } from './cluster-backend.ts';
import { defaultOf, type SettingValues } from './setting-values.ts';

export interface DnsmasqSettings {
  /** The folder that ippool shares with dnsmasq. */
  readonly dir: string;
  /** A dnsmasq serves only one VRF, because the subnets of different VRFs may overlap. */
  readonly vrf: string;
}

/**
 * @param backend undefined if the data is in a data folder
 * @returns undefined without `--dnsmasq`
 * @throws PoolError `usage`, also for a backend with which two guests could get the same address
 */
export function dnsmasqSettings(
  values: SettingValues,
  backend: BackendSetting | undefined,
): DnsmasqSettings | undefined {
  const dir = values.get('dnsmasq');
  const vrf = values.get('dnsmasq-vrf');
  if (dir === undefined) {
    if (vrf === undefined) return undefined;
    throw refusal('--dnsmasq-vrf has no effect without --dnsmasq. Add --dnsmasq DIR, or omit it');
  }
  if (backend === undefined) return { dir, vrf: vrf ?? defaultOf('dnsmasq-vrf') };
  const [mode, danger] =
    backend === 'memory'
      ? ['with --memory', 'after a restart, ippool would allocate the addresses of running guests again']
      : ['in cluster mode', "another node could reallocate an address that this node's dnsmasq still serves"];
  throw refusal(`--dnsmasq cannot be used ${mode}: ${danger}. Use a single server with --data, or omit --dnsmasq`);
}

function refusal(message: string): PoolError {
  return new PoolError('usage', message, { field: '--dnsmasq' });
}
