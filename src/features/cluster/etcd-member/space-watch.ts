import { isNearlyFull, type Membership } from '../membership.ts';

export const SPACE_ADVICE = 'see "Size of the database" in docs/operate/etcd.md';

/** Logs a warning when a member's database nears its quota, and again for each further percentage point. */
export class SpaceWatch {
  readonly #membership: Pick<Membership, 'cluster'>;
  readonly #log: (level: 'warn', facts: object, message: string) => void;
  /** Percent of the quota at the last warning, by member. */
  readonly #warned = new Map<string, number>();

  constructor(membership: Pick<Membership, 'cluster'>, log: (level: 'warn', facts: object, message: string) => void) {
    this.#membership = membership;
    this.#log = log;
  }

  /** @throws PoolError `store_unavailable` */
  async poll(): Promise<void> {
    const { members } = await this.#membership.cluster();
    for (const { id, node, state } of members) {
      if (!state) continue;
      const { bytes, bytesInUse, quota = Number.POSITIVE_INFINITY } = state;
      const percent = Math.floor((100 * bytes) / quota);
      if (isNearlyFull(state) && percent > (this.#warned.get(id) ?? 0)) {
        const facts = { node, bytes, bytes_in_use: bytesInUse, quota_bytes: quota };
        const remedy = isNearlyFull({ ...state, bytes: bytesInUse })
          ? 'give etcd a larger quota, or keep less history (--audit-retention)'
          : `defragment it; ${SPACE_ADVICE}`;
        this.#log('warn', facts, `the etcd database on node ${node} has reached ${percent}% of its quota: ${remedy}`);
      }
      this.#warned.set(id, isNearlyFull(state) ? percent : 0);
    }
  }
}
