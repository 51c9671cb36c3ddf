import type { Records } from './records.ts';

/** While no record changes, one round is skipped for every 70 VMs: a host with 140 VMs skips two rounds, and then runs one. */
const VMS_PER_SKIP = 70;
const MAX_SKIPPED = 14;

/** Skips rounds of periodic work that reads every record, so that an idle agent uses about the same CPU time with any number of VMs. */
export class IdleRounds {
  readonly #records: Pick<Records, 'all' | 'changes'>;
  #changes: number | undefined;
  #skipsLeft = 0;

  constructor(records: Pick<Records, 'all' | 'changes'>) {
    this.#records = records;
  }

  /** Returns whether to skip this round, which is never the case if a record has changed. Call it once for each round. */
  skip(): boolean {
    const { changes } = this.#records;
    if (changes === this.#changes && this.#skipsLeft-- > 0) return true;
    this.#changes = changes;
    this.#skipsLeft = Math.min(Math.floor(this.#records.all.length / VMS_PER_SKIP), MAX_SKIPPED);
    return false;
  }
}
