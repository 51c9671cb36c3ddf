// Agents keep notes as the hook does, and so can prove a loss; see core/host-lists/host-notes.ts.
import { realmOf } from '../../../core/engine/scope/caller-realm.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { SITE_REALM } from '../../../core/roster/events.ts';
import { parseNote } from '../../../core/roster/note.ts';
import { requireRegistered } from './access.ts';
import type { CallingAgent } from './identity.ts';
import type { HostOptions } from './options.ts';

/**
 * Begins the wait if an agent's notes prove a loss. The agent must be registered, so that the wait includes it.
 *
 * @throws PoolError as {@link requireRegistered} and the store, but only if there may be a loss
 */
export async function judgeAgentNotes(options: HostOptions, scope: Scope, agent: CallingAgent): Promise<void> {
  const { hosts, hostNotes, transactions } = options;
  const notes = agent.notes?.flatMap((text) => parseNote(text) ?? []) ?? [];
  if (!keepsNotes(scope) || !notes.some((note) => hostNotes.showsLoss(scope, note))) return;

  await transactions.latest();
  requireRegistered(hosts, scope, agent);
  await hostNotes.judge(scope, agent.host, notes);
}

/** Returns the note that replaces those of a successful request. */
export function agentNoteFor({ hostNotes }: HostOptions, scope: Scope): string | undefined {
  return keepsNotes(scope) ? hostNotes.writeShort() : undefined;
}

/** An awaited agent holds up all networks that it serves, and a tenant must not hold up another's. */
function keepsNotes(scope: Scope): boolean {
  return realmOf(scope) === SITE_REALM;
}
