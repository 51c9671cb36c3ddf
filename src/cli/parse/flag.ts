/** A flag of a command, for the parser, the help text, completion, and the manual page. */
export interface Flag {
  readonly name: string;
  readonly short?: string;
  /** Another name for the same flag, such as one of go-ipam. The help text does not show it. */
  readonly alias?: string;
  readonly kind: 'text' | 'list' | 'switch';
  readonly help: string;
  /** For the help text. */
  readonly fallback?: string;
  /** The only values that the flag accepts. */
  readonly choices?: readonly string[];
  /** Set if the value is the name of a provider: one that must exist, or one that may also be added later. */
  readonly namesProvider?: 'existing' | 'future';
  /** What a shell completes as the value. */
  readonly completes?: Completed;
  /** Whether an empty value means something: no description, no tags. */
  readonly allowsEmpty?: true;
}

export type Completed = 'file' | 'folder' | 'network';
