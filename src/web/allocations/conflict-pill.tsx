import type { LastSeen } from '../../api/schemas/sightings.ts';

/** Marks an address that another device uses too. A conflict that an operator has accepted is no alarm. */
export function ConflictPill({ seen }: { readonly seen: LastSeen | undefined }) {
  if (seen?.conflict_with === undefined) return null;
  return seen.conflict_accepted ? (
    <small class="pill">Accepted conflict</small>
  ) : (
    <small class="pill alarm">Conflict</small>
  );
}
