import type { Attributes } from '../../../core/pool/allocation/attributes.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { MetadataChange } from '../../../core/pool/network/metadata.ts';

// The aliases and the PTR name of a VM are stored in each of its addresses that has no name of its own.

export interface VmNames {
  readonly aliases: readonly string[] | undefined;
  readonly ptr: string | undefined;
}

/** A change of the names. Undefined leaves a name unchanged, and null or an empty value removes it. */
export type NamesChange = Pick<MetadataChange, 'aliases' | 'aliasChanges' | 'ptr'>;

/** Whether an address gets the names of its VM. A floating address is named after a service instead. @param vmName the VM's host name */
export function sharesNames({ floating, hostname }: Attributes, vmName: string | undefined): boolean {
  return !floating && (hostname ?? vmName) === vmName;
}

/** @param all in the order of the NICs */
export function vmNamesOf(all: readonly LocatedAllocation[], vmName: string | undefined): VmNames {
  let aliases;
  let ptr;
  for (const {
    allocation: { attributes },
  } of all) {
    if (!sharesNames(attributes, vmName)) continue;
    aliases ??= attributes.meta?.aliases;
    ptr ??= attributes.meta?.ptr;
  }
  return { aliases, ptr };
}

/** Returns the aliases and the PTR name for a new address. It inherits them from its VM, unless the request changes them. */
export function inheritedNames(
  vm: VmNames,
  { aliases = vm.aliases, aliasChanges, ptr = vm.ptr }: NamesChange = {},
): NamesChange {
  return { aliases, aliasChanges, ptr };
}
