import type { CommitRequirement, EncodedAddress, INTACT, Requirements } from '../../claim.ts';
import { shapeOf } from '../../pool/rules/claim-keys.ts';
import { IDS } from '../../pool/rules/claimed-pool.ts';

/** A commit in flight, with what it touches. */
export interface PendingCommit extends Requirements {
  /** Settles with the outcome of the commit. */
  readonly ended: Promise<void>;
}

type SpanClaim = Extract<CommitRequirement, readonly ['take' | typeof INTACT | 'clear' | 'freeze', ...unknown[]]>;
type KeyClaim = Exclude<CommitRequirement, readonly ['same' | 'count', ...unknown[]]>;

/**
 * Tracks the claims of the commits in flight; see src/core/claim.ts. A new commit conflicts with a commit in flight if applying the earlier
 * commit could make the new commit's claims false. A cluster tests the same claims. A commit without a conflict is valid whether the
 * commits in flight succeed or fail.
 */
export class PendingClaims {
  readonly #commits = new Set<PendingCommit>();
  /** The last commit that was added. It enters the indexes below only if another one arrives while it is in flight. */
  #unindexed: PendingCommit | undefined;
  /** Maps each aspect of the state (see `Claim` in src/core/claim.ts) to the commit in flight that changes it. */
  readonly #aspects = new Map<string, PendingCommit>();
  /**
   * Maps each claimed unique key or single address to its commit. The outer key is the unique key's namespace, or the address's network.
   */
  readonly #keys = new Map<string, Map<string | number, PendingCommit>>();
  /** The claims on more than one address. They are rare, so they need no index. */
  readonly #ranges = new Map<SpanClaim, PendingCommit>();

  /** Any commit in flight. */
  get any(): PendingCommit | undefined {
    return this.#commits.values().next().value;
  }

  get all(): PendingCommit[] {
    return [...this.#commits];
  }

  /** Returns a commit in flight that conflicts with a new commit's requirements, or undefined if there is none. */
  conflictWith({ claims, changes }: Requirements): PendingCommit | undefined {
    if (this.#commits.size === 0) return undefined;
    this.#completeIndexes();

    let other: PendingCommit | undefined;
    for (const aspect of changes) other ??= this.#aspects.get(aspect);
    for (const claim of claims) other ??= this.#conflictOf(claim);
    return other;
  }

  /** Adds a commit that has no conflict. */
  add(commit: PendingCommit): void {
    this.#completeIndexes();
    this.#commits.add(commit);
    this.#unindexed = commit;
  }

  delete(commit: PendingCommit): void {
    this.#commits.delete(commit);
    if (commit === this.#unindexed) {
      this.#unindexed = undefined;
      return;
    }

    for (const aspect of commit.changes) this.#aspects.delete(aspect);
    for (const claim of commit.claims) {
      if (isRange(claim)) {
        this.#ranges.delete(claim);
      } else if (hasKey(claim)) {
        const keys = this.#keys.get(claim[1]);
        if (keys?.delete(claim[2]) && keys.size === 0) this.#keys.delete(claim[1]);
      }
    }
  }

  #completeIndexes(): void {
    const commit = this.#unindexed;
    if (!commit) return;
    this.#unindexed = undefined;

    for (const aspect of commit.changes) this.#aspects.set(aspect, commit);
    for (const claim of commit.claims) {
      if (isRange(claim)) {
        this.#ranges.set(claim, commit);
      } else if (hasKey(claim)) {
        const keys = this.#keys.get(claim[1]);
        if (keys) keys.set(claim[2], commit);
        else this.#keys.set(claim[1], new Map<EncodedAddress, PendingCommit>().set(claim[2], commit));
      }
    }
  }

  #conflictOf(claim: CommitRequirement): PendingCommit | undefined {
    switch (claim[0]) {
      case 'same':
        return this.#aspects.get(claim[1]);
      case 'own':
        // A claim on an allocation ID conflicts with any commit of the pool: a new allocation may have a derived ID, which no claim names,
        // and that ID might equal the claimed one.
        return claim[1] === IDS ? this.#anyInPool() : this.#keys.get(claim[1])?.get(claim[2]);
      case 'count':
        return undefined;
      default:
        return (
          // A pending change of the network's shape is a conflict too, because a split may move the address to another network. A cluster
          // detects this from its state instead.
          (this.#aspects.size > 0 ? this.#aspects.get(shapeOf(claim[1])) : undefined) ??
          this.#overlapping(claim) ??
          this.#keys.get(IDS)?.values().next().value
        );
    }
  }

  #overlapping(claim: SpanClaim): PendingCommit | undefined {
    for (const [range, commit] of this.#ranges) if (overlap(claim, range)) return commit;

    const addresses = this.#keys.get(claim[1]);
    if (!isRange(claim)) return addresses?.get(claim[2]);
    for (const [address, commit] of addresses ?? []) if (overlap(claim, ['take', claim[1], address])) return commit;
    return undefined;
  }

  #anyInPool(): PendingCommit | undefined {
    for (const commit of this.#commits) if (commit.claims.some(([kind]) => kind !== 'same')) return commit;
    return undefined;
  }
}

function isRange(claim: CommitRequirement): claim is SpanClaim & { readonly 3: EncodedAddress } {
  return claim.length === 4;
}

/** Whether a claim belongs in the index of keys. A claim on an aspect or a counter reserves nothing that later commits could want. */
function hasKey(claim: CommitRequirement): claim is KeyClaim {
  return claim[0] !== 'same' && claim[0] !== 'count';
}

function overlap([, network, first, last = first]: SpanClaim, [, other, from, to = from]: SpanClaim): boolean {
  return network === other && BigInt(first) <= BigInt(to) && BigInt(from) <= BigInt(last);
}
