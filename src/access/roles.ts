/** From the least to the most privileged. {@link ./permissions.ts} says what each may do. */
export const ROLES = ['viewer', 'approver', 'auditor', 'allocator', 'operator', 'admin'] as const;
export type Role = (typeof ROLES)[number];
/** Only people approve. */
export const TOKEN_ROLES: readonly Exclude<Role, 'approver'>[] = ROLES.filter((role) => role !== 'approver');

/** Names of other products for three of them. */
const ALIASES: Readonly<Record<string, Role>> = { read: 'viewer', write: 'operator' };

export function parseRole(text: string): Role | undefined {
  return ROLES.find((role) => role === text) ?? (Object.hasOwn(ALIASES, text) ? ALIASES[text] : undefined);
}
