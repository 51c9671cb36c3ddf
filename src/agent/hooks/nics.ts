import type { LocalNic } from '../agent.ts';

export function hasNic(nics: readonly LocalNic[], { mac, binding }: LocalNic): boolean {
  return nics.some((nic) => nic.mac === mac && nic.binding === binding);
}
