/** The roles that a person can have, roughly from the least to the most privileged. {@link ./permissions.ts} says what each may do. */
export const ROLES = ['viewer', 'approver', 'auditor', 'allocator', 'operator', 'admin'] as const;
/**
 * `backup` is for tokens only. An identity provider may well have an unrelated group of that name, whose members must not gain
 * access to everything in a backup.
 */
export const ALL_ROLES = [...ROLES, 'backup'] as const;
export type Role = (typeof ALL_ROLES)[number];
/** The roles that a token can have. Only signed-in users can be approvers. */
export const TOKEN_ROLES: readonly Exclude<Role, 'approver'>[] = ALL_ROLES.filter((role) => role !== 'approver');

/** The names that other products use for two of the roles. */
const ALIASES: Readonly<Record<string, Role>> = { read: 'viewer', write: 'operator' };

/** One of {@link ROLES}, by its name or an alias. */
export function parseRole(text: string): Role | undefined {
  return ROLES.find((role) => role === text) ?? (Object.hasOwn(ALIASES, text) ? ALIASES[text] : undefined);
}
