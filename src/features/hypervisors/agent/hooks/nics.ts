import type { LocalNic } from '../local-vm.ts';

export function hasNic(nics: readonly LocalNic[], { mac, binding }: LocalNic): boolean {
  return nics.some((nic) => nic.mac === mac && nic.binding === binding);
}
