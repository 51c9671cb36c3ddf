import type { Attributes } from '../../../core/pool/allocation/attributes.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { allocationNotesOf } from '../../../core/pool/allocation/notes.ts';
import type { DeclaredNic } from './declaration.ts';
import type { GivenUpAddress } from './replacer.ts';
import type { Slot } from './slots.ts';

/** The addresses of a VM that a declaration does not list. */
interface Unlisted {
  readonly released: readonly GivenUpAddress[];
  /** Those that stay. If a guest's NIC moves to another bridge, its agent adds an address, and releases none. */
  readonly others: readonly LocatedAllocation[];
}

/**
 * Returns the attributes of the addresses that a new address succeeds, because its NIC has left their networks. Old and new addresses of one
 * family are paired in order. An old address without such a partner passes to the NIC's first new address, and only fills its gaps.
 */
export function inheritanceOf(
  slot: Slot,
  slots: readonly Slot[],
  { released, others }: Unlisted,
): Attributes | undefined {
  const nics = slots.map(({ nic }) => nic);
  const old = [
    ...released.filter((each) => !each.replacedBy && (byMac(nics, each) ?? byName(nics, each)) === slot.nic),
    ...others.filter((each) => !each.allocation.attributes.floating && byMac(nics, each) === slot.nic),
  ];
  const fresh = slots.filter(({ nic, current }) => nic === slot.nic && !current);
  const partnerOf = (located: LocatedAllocation) => {
    const isAlike = ({ network }: Pick<Slot, 'network'>) => network.cidr.family === located.network.cidr.family;
    return fresh.filter(isAlike)[old.filter(isAlike).indexOf(located)];
  };
  const [first, ...rest] = [
    ...old.filter((each) => partnerOf(each) === slot),
    ...old.filter((each) => !partnerOf(each) && slot === fresh[0]),
  ].map(({ allocation }) => allocation.attributes);
  return first && rest.reduce(withGapsFilled, first);
}

function byMac(nics: readonly DeclaredNic[], { allocation }: LocatedAllocation): DeclaredNic | undefined {
  const found = nics.filter(({ mac }) => mac !== undefined && mac === allocation.attributes.mac);
  return found.find(({ name }) => name === allocation.nic) ?? found[0];
}

function byName(nics: readonly DeclaredNic[], { allocation }: LocatedAllocation): DeclaredNic | undefined {
  return nics.find(({ name }) => name === allocation.nic);
}

function withGapsFilled(own: Attributes, other: Attributes): Attributes {
  const hasLabels = Object.keys(allocationNotesOf(own).meta.labels).length > 0;
  const labels = (hasLabels ? own : other).meta?.labels ?? {};
  return { ...other, ...own, meta: { ...other.meta, ...own.meta, labels } };
}
