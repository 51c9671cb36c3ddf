/** README.md explains each kind. */
export type FailureKind =
  | '500'
  | 'unreadable log'
  | 'two owners'
  | 'not held'
  | 'not routable'
  | 'out of range'
  | 'lost'
  | 'half applied'
  | 'always conflicts'
  | 'state differs'
  | 'verify'
  | 'crash';

/** A broken promise of the service. */
export interface Failure {
  readonly kind: FailureKind;
  readonly problem: string;
  /** IDs of the requests that were involved. */
  readonly requests?: readonly string[];
  /** The address that it is about. */
  readonly ip?: string;
  /** The time of the event that it is about; milliseconds since 1970. */
  readonly at?: number;
}
