import type { Allocation } from './allocation.ts';
import { PoolError } from '../errors.ts';
import type { Attributes, Lifetime } from './attributes.ts';

/*
 * A script that runs VMs, such as config/vm-run.sh, gives a lifetime to the allocations that it creates, and later releases only those
 * with the lifetime `run`. It cannot know of other users of an address. So an allocation loses its lifetime for good when another
 * caller allocates it again, declares its VM, or hands it over. The worst result is then a leak, never a shared address.
 */

/** The change that a repeated request makes: it can replace or remove a lifetime, but not add one. */
export function repeatedLifetime({ lifetime }: Attributes, requested?: Lifetime | null): Lifetime | null {
  return lifetime === undefined ? null : (requested ?? null);
}

/** The lifetime after an operator has moved or restored a VM, which must keep its address until the script runs it again. */
export function pausedLifetime({ lifetime }: Attributes): Lifetime | undefined {
  return lifetime && 'kept';
}

/** The condition of a release. @param expected undefined: any @throws PoolError `lifetime_mismatch` */
export function requireLifetime({ vm_id, attributes: { lifetime } }: Allocation, expected: Lifetime | undefined): void {
  if (expected === undefined || lifetime === expected) return;
  const has = lifetime === undefined ? 'no lifetime' : `the lifetime ${lifetime}`;
  const text = `Nothing was released: the address of ${vm_id} has ${has}, not ${expected}. To release it anyway, omit if_lifetime`;
  throw new PoolError('lifetime_mismatch', text, { field: 'if_lifetime', vm_id, lifetime: lifetime ?? null });
}
