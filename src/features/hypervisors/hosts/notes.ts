// Agents keep notes as the hook does, and so can prove a loss; see core/host-lists/host-notes.ts.
import type { Scope } from '../../../core/engine/scope/scope.ts';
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
  if (!notes.some((note) => hostNotes.showsLoss(scope, note))) return;

  await transactions.latest();
  requireRegistered(hosts, scope, agent);
  await hostNotes.judge(scope, agent.host, notes);
}
