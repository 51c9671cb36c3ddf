import { editDistance, isWithinEdits } from '../values/edit-distance.ts';

// Finds the known name that an unknown name of a request probably stands for.

/**
 * Names that other products use for the owner of an address: `owner`, `instance_id`, `targetVm`. They count as misspellings of
 * `vm_id`, because ignoring them would leave the address without an owner. The words in the second line must be the whole name: `server`
 * means an owner, but `dns_server` does not.
 */
const OWNER = new RegExp(
  String.raw`(?:^|[-_.])(?:vm|virtualmachine|instance|machine|guest|owner|resource|assignee)$|` +
    '^(?:server|domain|container|pod|device|uuid|holder|(?:allocated|assigned)_to|(?:owned|used)_by)$',
);

/** The name that DotMac uses for the `vm_id` of an allocation, next to others such as `assigned_resource_id`. */
const DOTMAC_OWNER = 'assigned_to';

/** Suffixes that are ignored in comparisons, so that `network_id`, `networkName`, and `network` have the same stem. */
const ENDING = /(?<=.)[-_.]?(?:(?<!^uu)ids?|uuid|name|address|addr|ref)$/;

/** Names longer than this are not compared. */
const MAX_LENGTH = 40;

interface KnownName {
  readonly name: string;
  readonly plain: string;
  readonly stem: string;
}

/** The names that an endpoint declares, prepared for comparison with any number of unknown ones. */
export class KnownNames {
  readonly all: readonly string[];
  #prepared: readonly KnownName[] | undefined;

  constructor(all: readonly string[]) {
    this.all = all;
  }

  /**
   * Returns the known name that an unknown name probably stands for: one that differs in case, separators, or suffix, or by a typo (one
   * edit in names of at least 4 letters, two edits in names of at least 8). Returns undefined if there is none, or if the request also has
   * the known name: `vm_name` next to `vm_id` is not a typo.
   *
   * @param isPresent tests whether the request contains a known name
   */
  suggestionFor(name: string, isPresent: (name: string) => boolean): string | undefined {
    if (name.length > MAX_LENGTH) return undefined;
    const known = (this.#prepared ??= this.all.map((one) => ({ name: one, plain: plainOf(one), stem: stemOf(one) })));
    const plain = plainOf(name);
    const stem = stemOf(name);
    const words = name.replaceAll(/(?<=[a-z\d])(?=[A-Z])/g, '_').toLowerCase();
    const isOwner = OWNER.test(words.replace(ENDING, ''));
    const related = known.filter((one) => one.stem === stem || (isOwner && one.name === 'vm_id'));
    if (related.length > 0) {
      const hasCounterpart = related.some((one) => isPresent(one.name)) || (isOwner && isPresent(DOTMAC_OWNER));
      if (hasCounterpart) return undefined;
      // `host_name` is `hostname`, although it has the stem of `host`.
      const respelled = known.find((one) => one.plain === plain)?.name;
      return respelled ?? (isOwner && this.all.includes('vm_id') ? 'vm_id' : closestTo(plain, related));
    }
    const typos = known.filter((one) => isTypo(plain, one.plain) && !isPresent(one.name));
    return closestTo(plain, typos);
  }
}

/** Like {@link KnownNames.suggestionFor}, for a single lookup. */
export function suggestionFor(
  name: string,
  known: readonly string[],
  isPresent: (name: string) => boolean,
): string | undefined {
  return new KnownNames(known).suggestionFor(name, isPresent);
}

function closestTo(plain: string, names: readonly KnownName[]): string | undefined {
  return names.toSorted((a, b) => editDistance(plain, a.plain) - editDistance(plain, b.plain))[0]?.name;
}

function isTypo(name: string, known: string): boolean {
  const length = Math.max(name.length, known.length);
  const limit = length < 4 ? 0 : length < 8 ? 1 : 2;
  return isWithinEdits(name, known, limit);
}

function plainOf(name: string): string {
  return name.toLowerCase().replaceAll(/[-_.]/g, '');
}

function stemOf(name: string): string {
  return plainOf(name.toLowerCase().replace(ENDING, ''));
}
