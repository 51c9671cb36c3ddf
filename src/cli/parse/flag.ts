/** A flag of a command, for the parser, the help text, completion, and the manual page. */
export interface Flag {
  readonly name: string;
  readonly short?: string;
  /** Another name for the same flag, such as one of go-ipam. The help text does not show it. */
  readonly alias?: string;
  readonly kind: 'text' | 'list' | 'switch';
  readonly help: string;
  /** The default value to show in the help text and the manual page. The parser does not apply it. */
  readonly fallback?: string;
  /** The only values that the flag accepts. */
  readonly choices?: readonly string[];
  /** Set if the value is the name of a provider: one that must exist, or one that may also be added later. */
  readonly namesProvider?: 'existing' | 'future';
  /** The kind of value that shell completion offers. */
  readonly completes?: Completed;
  /** Set if an empty value is valid, for example to clear a description or the tags. */
  readonly allowsEmpty?: true;
}

export type Completed = 'file' | 'folder' | 'network';
