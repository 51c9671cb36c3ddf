const PLACEHOLDER =
  /^(?:#?n[/.]?a\.?|k\. ?a\.|none|null|nil|empty|unknown|undefined|unnamed|not (?:applicable|set|known|available|a vm|assigned|used|in use)|no (?:name|vm)|tb[acd]|(?:yes|no|n\/a)(?: ?\(.*| - .*|, .*)?|true|false|ja|nein|physical|bare[ -]?metal|free|available|unused|unassigned|reserved|localhost(?:\..*)?|#[a-z/0]+[!?]|[^\p{L}\p{N}]*)$/iu;

/** Whether a cell stands in for a name that is missing, as `N/A`, `(none)`, `?`, and `localhost` do. */
export function isPlaceholder(cell: string): boolean {
  // Only `TODO` in capitals is a placeholder, because `todo` may be the name of an application.
  return cell === 'TODO' || PLACEHOLDER.test(cell.replace(/^[(<[](.*)[)>\]]$/, '$1'));
}
