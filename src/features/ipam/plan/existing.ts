import { type Cidr, contains, formatCidr } from '../../../base/net/cidr.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { changeMetadata, type Metadata } from '../../../core/pool/network/metadata.ts';
import type { NetworkSettings } from '../../../core/pool/network/network-settings.ts';
import type { Block } from '../../../core/pool/tree/tree.ts';
import type { OutlineNode } from './outline.ts';
import type { PlannedNetwork } from './planned-network.ts';

/** An existing network or container that already meets a requirement of a declarative plan. The plan leaves it unchanged. */
export interface ExistingBlock {
  readonly ref: string;
  /** The ref of the block's parent container in the plan. */
  readonly parent?: string | undefined;
  readonly priority?: number | undefined;
  readonly id: string;
  readonly kind: Block['kind'];
  readonly cidr: string;
  readonly name?: string | undefined;
  readonly purpose?: string | undefined;
}

/** The settings that describe the purpose of a block. */
type Use = Pick<NetworkSettings, 'meta' | 'tags'>;

/** The input that a declarative plan needs to find blocks that already meet its requirements. */
export interface DeclarativeInput {
  /** The blocks that earlier runs of the same plan added or found. */
  readonly earlier: readonly { readonly ref: string; readonly id: string; readonly added?: Use }[];
  readonly canSee: (block: Block) => boolean;
}

type Wanted = OutlineNode<PlannedNetwork>;

/**
 * Finds the blocks that already meet requirements. A requirement is matched by its name, or else by its CIDR. A requirement with neither
 * matches only a block from an earlier run of the same plan, because any other block may belong to somebody else.
 */
export class ExistingBlocks {
  readonly #pool: AddressSpace;
  readonly #vrf: string;
  readonly #canSee: DeclarativeInput['canSee'];
  readonly #byRef = new Map<string, Set<Block>>();
  readonly #byStem = new Map<string, Set<Block>>();
  /** The metadata and tags of each block as originally planned, so that a block still matches its requirement after an edit. */
  readonly #uses = new Map<Block, Use>();
  readonly #taken = new Set<Block>();

  constructor(pool: AddressSpace, vrf: string, { earlier, canSee }: DeclarativeInput) {
    this.#pool = pool;
    this.#vrf = vrf;
    this.#canSee = canSee;
    for (const { ref, id, added } of earlier) {
      const block = pool.find(id) ?? pool.tree.find(id);
      if (!block) continue;
      if (added) this.#uses.set(block, added);
      this.#byRef.getOrInsertComputed(ref, () => new Set()).add(block);
      this.#byStem.getOrInsertComputed(stemOf(ref), () => new Set()).add(block);
    }
  }

  /**
   * Finds existing blocks for the requirements of one container. No block is returned twice.
   *
   * @param inside the CIDR to search, or undefined to search the whole VRF
   */
  match(parts: readonly Wanted[], inside: Cidr | undefined): Map<Wanted, Block> {
    const found = new Map<Wanted, Block>();
    const take = (part: Wanted, candidates: Iterable<Block> = []) => {
      for (const block of candidates) {
        if (this.#taken.has(block) || block.vrf !== this.#vrf || !this.#canSee(block)) continue;
        if ((inside && !liesIn(block, inside)) || !meets(block, this.#uses.get(block) ?? block.settings, part)) {
          continue;
        }
        this.#taken.add(block);
        found.set(part, block);
        return;
      }
    };

    const anonymous: Wanted[] = [];
    for (const part of parts) {
      const { name, cidr } = part.requirement;
      const label = name ?? (cidr && formatCidr(cidr));
      if (label === undefined) anonymous.push(part);
      // oxlint-disable-next-line ippool/no-unfiltered-lookup -- `take` skips the blocks that the caller may not see
      else take(part, [...this.#pool.labelled(label, this.#vrf), ...this.#pool.tree.labelled(label, this.#vrf)]);
    }
    for (const part of anonymous) take(part, this.#byRef.get(part.requirement.ref));

    // Inserting a line into the plan's file renumbers the refs after it, so also try a match without the numbers.
    const searches = new Map<string, Iterable<Block> | undefined>();
    for (const part of anonymous.filter((each) => !found.has(each))) {
      const { ref, kind, prefixLength, settings } = part.requirement;
      // Equal requirements share an iterator, because a block that one of them has skipped does not suit the others either.
      const key = JSON.stringify([stemOf(ref), kind, prefixLength, part.prefixLength, settings.meta, settings.tags]);
      if (!searches.has(key)) searches.set(key, this.#byStem.get(stemOf(ref))?.values());
      take(part, searches.get(key));
    }

    return found;
  }
}

/** Removes the numbers at the end of a ref: `web#2` becomes `web`. */
function stemOf(ref: string): string {
  return ref.replace(/(?:#\d+)+$/, '');
}

/** Whether a block lies inside `outer`. A network may fill `outer` completely, but a container must be smaller. */
function liesIn({ kind, cidr }: Block, outer: Cidr): boolean {
  return contains(outer, cidr) && (kind === 'network' || cidr.prefixLength > outer.prefixLength);
}

function meets(block: Block, use: Use, { requirement, prefixLength }: Wanted): boolean {
  const { kind, name, cidr } = requirement;
  if (block.kind !== kind) return false;
  if (cidr) return block.cidrText === formatCidr(cidr) && block.settings.name === name;
  if (name === undefined && !isSameUse(use, requirement)) return false;
  // A container without an explicit size is sized by its contents, which may have changed, so any size matches.
  if (kind === 'container' && requirement.prefixLength === undefined) return true;
  return name === undefined ? block.cidr.prefixLength === prefixLength : block.cidr.prefixLength <= prefixLength;
}

/** The metadata fields that distinguish unnamed networks of different plans, whose refs may be the same. */
const USE = ['role', 'purpose', 'environment', 'tier', 'site', 'platform', 'owner', 'vlan', 'labels'] as const;
/** Applying a plan may fill in these fields, so they are compared only if the requirement sets them. */
const PLACE = ['account', 'region'] as const;

function isSameUse(own: Use, { settings: wanted }: PlannedNetwork): boolean {
  const meta = changeMetadata(undefined, wanted.meta);
  const isSame = (field: keyof Metadata) => JSON.stringify(own.meta?.[field]) === JSON.stringify(meta?.[field]);
  return (
    USE.every(isSame) &&
    PLACE.every((field) => meta?.[field] === undefined || isSame(field)) &&
    String(own.tags?.toSorted() ?? []) === String(wanted.tags?.toSorted() ?? [])
  );
}

export function existingBlockOf({ ref, parent, priority }: PlannedNetwork, block: Block): ExistingBlock {
  const { id, kind, cidrText: cidr, settings } = block;
  return { ref, parent, priority, id, kind, cidr, name: settings.name, purpose: settings.meta?.purpose };
}
