const PLACEHOLDER =
  /^(?:#?n[/.]?a\.?|k\. ?a\.|none|null|nil|empty|blank|unknown|undefined|unnamed|not (?:applicable|set|known|available|a vm|assigned|used|in use)|no (?:name|vm)|tb[acd]|to ?do|(?:yes|no|n\/a)(?: ?\(.*| - .*|, .*)?|true|false|ja|nein|physical|bare[ -]?metal|free|available|unused|unassigned|reserved|localhost(?:\..*)?|#(?:ref!|value!|name\?)|[^\p{L}\p{N}]*)$/iu;

/** Whether a cell stands in for a name that is missing, as `N/A`, `(none)`, `?`, and `localhost` do. */
export function isPlaceholder(cell: string): boolean {
  return PLACEHOLDER.test(cell.replace(/^[(<[](.*)[)>\]]$/, '$1'));
}
