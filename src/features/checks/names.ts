import type { Allocation } from '../../core/pool/allocation/allocation.ts';
import type { Network } from '../../core/pool/network/network.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { type CheckFinding, findingOf, MAX_SUBJECTS, type FindingSubject } from './finding.ts';
import { isMeantToBeShared } from './intended-names.ts';
import { dnsNameOf } from './name-hashes.ts';
import { abbreviateNames } from '../../base/abbreviate.ts';

/** The maximum number of names that are compared exactly. Nobody would read more findings than this. */
const MAX_NAMES = 100_000;

interface Named {
  /** The network of the first VM with this name. */
  readonly network: Network;
  readonly name: string;
  /** The VMs with this name, and their allocations. Collecting stops at about {@link MAX_SUBJECTS}. */
  readonly vms: Set<string>;
  readonly objects: FindingSubject[];
  /** Whether all of them are meant to share the name. */
  isIntended: boolean;
}

/**
 * Finds VMs with the same DNS name. The names of a million VMs would take 100 MB, so this class gets only the candidates that {@link
 * ./name-hashes.ts} finds.
 */
export class DuplicateNameCheck {
  readonly #names = new Map<string, Named>();

  /** Records the name of one allocation. Call it for the allocations in order. */
  compare(network: Network, allocation: Allocation, subjectOf: (allocation: Allocation) => FindingSubject): void {
    const name = dnsNameOf(network, allocation);
    if (name === undefined) return;
    const key = `${network.vrf}:${name}`;
    const known = this.#names.get(key) ?? { network, name, vms: new Set(), objects: [], isIntended: true };
    known.isIntended &&= isMeantToBeShared({ network, allocation });
    if (known.objects.length === 0 && this.#names.size < MAX_NAMES) this.#names.set(key, known);
    // One VM may have more addresses than a finding lists, so a second VM is recorded even if the list is full.
    if (known.objects.length >= MAX_SUBJECTS && (known.vms.size > 1 || known.vms.has(allocation.vm_id))) return;
    known.vms.add(allocation.vm_id);
    known.objects.push(subjectOf(allocation));
  }

  /** Yields each finding with the network of its first VM, and undefined for each name without a finding. */
  *findings(): Generator<readonly [CheckFinding, Network] | undefined, void, void> {
    for (const [key, { network, name, vms, objects, isIntended }] of this.#names) {
      const [first, another] = objects;
      if (!first || !another || vms.size < 2 || isIntended) {
        yield undefined;
        continue;
      }
      const problem = `Several VMs of the VRF ${network.vrf} have the DNS name ${name}: ${abbreviateNames([...vms])}`;
      const remedy = [
        'Give all but one another name',
        `ippool allocation edit ${another.at} --vrf ${shellWord(another.vrf)} --hostname NAME`,
      ] as const;
      yield [findingOf('duplicate_name', [first, another, ...objects.slice(2)], problem, remedy, { key }), network];
    }
  }
}
