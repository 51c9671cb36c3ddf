import type { Allocation } from './allocation.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Attributes, Lifetime } from './attributes.ts';

/*
 * A script that runs VMs, such as config/vm-run.sh, sets a lifetime on the allocations that it creates, and later releases only those
 * with the lifetime `run`. The script cannot know who else uses an address. So an allocation permanently loses its lifetime when a request
 * without a lifetime allocates it again, when its VM is declared, or when it is transferred. At worst an address then leaks; it is never
 * given to two VMs.
 */

/**
 * Returns the lifetime after a repeated allocation request, or null for none. The request can replace or remove a lifetime, but not add
 * one.
 */
export function repeatedLifetime({ lifetime }: Attributes, requested?: Lifetime | null): Lifetime | null {
  return lifetime === undefined ? null : (requested ?? null);
}

/**
 * Returns the lifetime after an operator has moved or restored a VM. `run` becomes `kept`, because the VM must keep its address until the
 * script runs it again.
 */
export function pausedLifetime({ lifetime }: Attributes): Lifetime | undefined {
  return lifetime && 'kept';
}

/**
 * Checks the `if_lifetime` condition of a release.
 *
 * @param expected the required lifetime, or undefined to accept any
 * @throws PoolError `lifetime_mismatch`
 */
export function requireLifetime({ vm_id, attributes: { lifetime } }: Allocation, expected: Lifetime | undefined): void {
  if (expected === undefined || lifetime === expected) return;
  const has = lifetime === undefined ? 'no lifetime' : `the lifetime ${lifetime}`;
  const text = `Nothing was released: the address of ${vm_id} has ${has}, not ${expected}. To release it anyway, omit if_lifetime`;
  throw new PoolError('lifetime_mismatch', text, { field: 'if_lifetime', vm_id, lifetime: lifetime ?? null });
}
