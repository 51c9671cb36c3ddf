/** Returns the form of a noun or verb that agrees with a count, such as `is` or `are`. Only 1 takes the singular. */
export function inflect(count: number | bigint, one: string, many = `${one}s`): string {
  return Number(count) === 1 ? one : many;
}

/** Formats a count with its noun, such as `1 row` or `2 rows`. Pass `many` unless the plural only adds an `s`. */
export function plural(count: number | bigint, one: string, many?: string): string {
  return `${count} ${inflect(count, one, many)}`;
}
