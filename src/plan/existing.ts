import { type Cidr, contains, formatCidr } from '../net/cidr.ts';
import type { AddressSpace } from '../pool/address-space.ts';
import { changeMetadata, type Metadata } from '../pool/metadata.ts';
import type { NetworkSettings } from '../pool/network-settings.ts';
import type { Block } from '../pool/tree/tree.ts';
import type { Part } from './outline.ts';
import type { PlannedNetwork } from './planned-network.ts';

/** A network or container that meets a requirement of a declarative plan, and stays as it is. */
export interface ExistingBlock {
  readonly ref: string;
  /** The ref of its container in the plan. */
  readonly parent?: string | undefined;
  readonly priority?: number | undefined;
  readonly id: string;
  readonly kind: Block['kind'];
  readonly cidr: string;
  readonly name?: string | undefined;
  readonly purpose?: string | undefined;
}

/** What a block is for. */
type Use = Pick<NetworkSettings, 'meta' | 'tags'>;

/** Where a declarative plan looks for what it asks for. */
export interface Declared {
  /** What earlier runs of the same plan have added or found. */
  readonly earlier: readonly { readonly ref: string; readonly id: string; readonly added?: Use }[];
  readonly canSee: (block: Block) => boolean;
}

type Wanted = Part<PlannedNetwork>;

/**
 * Finds the blocks that already meet requirements. A requirement is identified by its name, otherwise by its CIDR. One with
 * neither gets only a block from an earlier run of the plan, because any other block may belong to somebody else.
 */
export class ExistingBlocks {
  readonly #pool: AddressSpace;
  readonly #vrf: string;
  readonly #canSee: Declared['canSee'];
  readonly #byRef = new Map<string, Set<Block>>();
  readonly #byStem = new Map<string, Set<Block>>();
  /** As they were planned: a later edit of a block does not take it away from its requirement. */
  readonly #uses = new Map<Block, Use>();
  readonly #taken = new Set<Block>();

  constructor(pool: AddressSpace, vrf: string, { earlier, canSee }: Declared) {
    this.#pool = pool;
    this.#vrf = vrf;
    this.#canSee = canSee;
    for (const { ref, id, added } of earlier) {
      const block = pool.find(id) ?? pool.tree.find(id);
      if (!block) continue;
      if (added) this.#uses.set(block, added);
      this.#byRef.set(ref, (this.#byRef.get(ref) ?? new Set<Block>()).add(block));
      this.#byStem.set(stemOf(ref), (this.#byStem.get(stemOf(ref)) ?? new Set<Block>()).add(block));
    }
  }

  /** Matches requirements of one container. No block is returned twice. @param inside undefined: anywhere in the VRF */
  match(parts: readonly Wanted[], inside: Cidr | undefined): Map<Wanted, Block> {
    const found = new Map<Wanted, Block>();
    const take = (part: Wanted, candidates: Iterable<Block> = []) => {
      for (const block of candidates) {
        if (this.#taken.has(block) || block.vrf !== this.#vrf || !this.#canSee(block)) continue;
        if ((inside && !liesIn(block, inside)) || !meets(block, this.#uses.get(block) ?? block.settings, part))
          continue;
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
      // eslint-disable-next-line ippool/no-unfiltered-lookup -- `take` skips the blocks that the caller may not see
      else take(part, [...this.#pool.labelled(label), ...this.#pool.tree.labelled(label)]);
    }
    for (const part of anonymous) take(part, this.#byRef.get(part.requirement.ref));
    // A line that is inserted into the file changes the numbers in the refs after it.
    for (const part of anonymous) if (!found.has(part)) take(part, this.#byStem.get(stemOf(part.requirement.ref)));
    return found;
  }
}

/** `web` for `web#2`. */
function stemOf(ref: string): string {
  return ref.replace(/(?:#\d+)+$/, '');
}

/** A network may be all of its container. */
function liesIn({ kind, cidr }: Block, outer: Cidr): boolean {
  return contains(outer, cidr) && (kind === 'network' || cidr.prefixLength > outer.prefixLength);
}

function meets(block: Block, use: Use, { requirement, prefixLength }: Wanted): boolean {
  const { kind, name, cidr } = requirement;
  if (block.kind !== kind) return false;
  if (cidr) return block.cidrText === formatCidr(cidr) && block.settings.name === name;
  if (name === undefined && !isSameUse(use, requirement)) return false;
  // The size that a container gets from its contents changes with them.
  if (kind === 'container' && requirement.prefixLength === undefined) return true;
  return name === undefined ? block.cidr.prefixLength === prefixLength : block.cidr.prefixLength <= prefixLength;
}

/** What tells apart the unnamed networks of different plans, which may have the same refs. */
const USE = ['role', 'purpose', 'environment', 'tier', 'site', 'platform', 'owner', 'vlan', 'labels'] as const;
/** Applying a plan may fill these in. */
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
