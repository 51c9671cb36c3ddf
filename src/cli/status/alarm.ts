import type { WithRemedy } from '../../base/remedy.ts';

/** A row of `ippool status --check`. */
export interface Alarm extends WithRemedy {
  readonly kind: string;
  readonly severity: string;
  readonly problem: string;
}
