import { shellWord } from '../../base/shell-quote.ts';
import type { JoinSecretRequest, NewJoinSecret } from '../schemas/joining.ts';

export const USUAL_BRIDGES = { libvirt: 'br0', proxmox: 'vmbr0' } as const;

/**
 * Returns the setup command to run on the joining host. A request without `networks` is for a known host, which needs no `--bridge`
 * because setup has recorded its segments.
 */
export function joinCommand(
  request: JoinSecretRequest,
  { secret, networks }: NewJoinSecret,
  hypervisor: keyof typeof USUAL_BRIDGES,
  bridge: string | undefined = request.networks && USUAL_BRIDGES[hypervisor],
): string {
  const vrfs = networks.map(({ vrf }) => vrf);
  const vrfFlag = vrfs.includes('default') ? [] : ['--vrf', ...vrfs.slice(0, 1)];
  const segment = bridge === undefined ? [] : ['--bridge', bridge, ...vrfFlag];
  return ['ippool', 'setup', hypervisor, ...segment, '--join', secret].map(shellWord).join(' ');
}
