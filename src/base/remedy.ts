/** What to do about a problem. The findings of `status`, `doctor`, `why`, `check`, and `verify` all have these fields. */
export interface WithRemedy {
  /** In words. If there is a choice of commands, they are part of this text. */
  readonly remedy?: string | undefined;
  /** The one command that solves the problem or shows more. Words in capitals are placeholders. */
  readonly command?: string | undefined;
}

/** Joins the words and the command, for a view that has one field for both. */
export function remedyText({ remedy, command }: WithRemedy): string | undefined {
  return remedy === undefined || command === undefined ? (remedy ?? command) : `${remedy}: ${command}`;
}

/**
 * Decodes a problem that an agent or the updater of a DNS server has reported. The released formats of those reports have one text, whose
 * first sentence is the cause. Everything else passes its remedy as a field.
 */
export function reportedProblem(text: string): { readonly cause: string } & WithRemedy {
  const end = text.indexOf('. ');
  return end === -1 ? { cause: text } : { cause: text.slice(0, end), remedy: text.slice(end + 2) };
}
