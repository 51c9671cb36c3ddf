// Tells a host that only runs scripts, and needs no agent, from a host whose name was misspelled.
import { deriveMac, firstAttemptIn } from '../../../base/net/mac.ts';
import { isUuid } from '../../../base/uuid.ts';
import { attachmentKeysOf } from './attachment.ts';
import { declaredPosition } from './declaration.ts';
import type { LocatedAllocation } from './located-allocation.ts';

/**
 * Whether a script or a hook has started the VM. An allocation does not store which call made it, so this judges by its form. A VM that
 * waits for an agent is declared, or entered under a name together with the MAC of its guest.
 */
export function isStartedByScript({ network, allocation: { vm_id, offset, attributes } }: LocatedAllocation): boolean {
  const { lifetime, epoch, mac } = attributes;
  if (lifetime !== undefined || attachmentKeysOf(attributes).length > 0) return true;
  if ((declaredPosition(attributes) ?? epoch) !== undefined) return false;
  if (mac === undefined || isUuid(vm_id)) return true;
  return mac === deriveMac(network.cidr.family, network.origin + offset, firstAttemptIn(network.vrf));
}

/** Whether a name differs from one of the agents' names only in its case, its domain, or its punctuation. */
export function resemblesAgent(host: string, agents: Iterable<string>): boolean {
  return agentMatcherOf(agents)(host);
}

/** Like {@link resemblesAgent}, for many hosts. */
export function agentMatcherOf(agents: Iterable<string>): (host: string) => boolean {
  const stemOf = (name: string) =>
    name
      .toLowerCase()
      .replace(/\.[a-z].*/s, '')
      .replaceAll(/[-_]|\.$/g, '');

  const stems = new Set([...agents].map(stemOf));
  return (host) => stems.has(stemOf(host));
}
