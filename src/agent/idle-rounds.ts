import type { Records } from './records.ts';

/** An idle host skips one more round for every this many VMs. */
const VMS_PER_SKIP = 70;
const MAX_SKIPPED = 14;

/** Thins out periodic work that reads every record, so that an idle agent costs about the same with any number of VMs. */
export class IdleRounds {
  readonly #records: Pick<Records, 'all' | 'changes'>;
  #changes: number | undefined;
  #skipsLeft = 0;

  constructor(records: Pick<Records, 'all' | 'changes'>) {
    this.#records = records;
  }

  /** Call it once for each round. No round is skipped after a record has changed. */
  skip(): boolean {
    const { changes } = this.#records;
    if (changes === this.#changes && this.#skipsLeft-- > 0) return true;
    this.#changes = changes;
    this.#skipsLeft = Math.min(Math.floor(this.#records.all.length / VMS_PER_SKIP), MAX_SKIPPED);
    return false;
  }
}
