import { shellWord } from '../shell-quote.ts';

export const USUAL_BRIDGES = { libvirt: 'br0', proxmox: 'vmbr0' } as const;

/** The line to run on the new host. */
export function joinCommand(
  { secret, networks }: { readonly secret: string; readonly networks: readonly { readonly vrf: string }[] },
  hypervisor: keyof typeof USUAL_BRIDGES,
  bridge: string = USUAL_BRIDGES[hypervisor],
): string {
  const vrfs = networks.map(({ vrf }) => vrf);
  const flags = vrfs.includes('default') ? [] : vrfs.slice(0, 1).flatMap((vrf) => ['--vrf', vrf]);
  return ['ippool', 'setup', hypervisor, '--bridge', bridge, ...flags, '--join', secret].map(shellWord).join(' ');
}
