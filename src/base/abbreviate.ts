/** Joins the first three names of a list, and counts the rest. */
export function abbreviateNames(names: readonly string[]): string {
  const more = names.length - 3;
  return more > 0 ? `${names.slice(0, 3).join(', ')}, and ${more} more` : names.join(', ');
}
