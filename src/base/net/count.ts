/** Returns a number for JSON, or a string of digits beyond 2^53, which a double cannot represent exactly. */
export function countOf(count: bigint): number | string {
  return count <= Number.MAX_SAFE_INTEGER ? Number(count) : count.toString();
}

type Rounded<Name extends string> = Record<Name, number> & Partial<Record<`${Name}_exact`, string>>;

/** Converts counts for JSON fields that must be numbers. A count beyond 2^53 is rounded, and `NAME_exact` holds its exact digits. */
export function roundedCounts<Name extends string>(counts: Readonly<Record<Name, bigint>>): Rounded<Name> {
  const fields: Record<string, number | string> = {};
  for (const [name, count] of Object.entries<bigint>(counts)) {
    fields[name] = Number(count);
    if (count > Number.MAX_SAFE_INTEGER) fields[`${name}_exact`] = count.toString();
  }
  return fields as Rounded<Name>;
}
