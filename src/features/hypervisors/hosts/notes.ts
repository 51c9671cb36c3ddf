// Agents keep notes as the hook does, and so can prove a loss; see core/host-lists/host-notes.ts.
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { type HostNote, parseNote } from '../../../core/roster/note.ts';
import { requireRegistered } from './access.ts';
import type { CallingAgent } from './identity.ts';
import type { HostOptions } from './options.ts';

/**
 * Begins the wait if an agent's notes prove a loss. The agent must be registered, so that its machine is checked.
 *
 * @throws PoolError as {@link requireRegistered} and the store, but only if there may be a loss
 */
export async function judgeAgentNotes(options: HostOptions, scope: Scope, agent: CallingAgent): Promise<void> {
  const { hosts, hostNotes, transactions } = options;
  const notes = notesOf(agent);
  if (!notes.some((note) => hostNotes.showsLoss(scope, note))) return;

  await transactions.latest();
  requireRegistered(hosts, scope, agent);
  await hostNotes.judge(scope, agent.host, notes);
}

/** As {@link judgeAgentNotes}, before the first report of an agent. Its notes name the agent too, so the wait includes it. */
export async function judgeNewAgentNotes(
  { hosts, hostNotes }: HostOptions,
  scope: Scope,
  agent: CallingAgent,
): Promise<void> {
  if (!hosts.all.has(agent.host)) await hostNotes.judge(scope, agent.host, notesOf(agent));
}

/** An agent with several notes may keep the names only in the last one; see ../agent/notes.ts. */
function notesOf(agent: CallingAgent): HostNote[] {
  const notes = agent.notes?.flatMap((text) => parseNote(text) ?? []) ?? [];
  const reporters = notes.at(-1)?.reporters ?? '';
  return notes.map((note) => (note.reporters === '' ? { ...note, reporters } : note));
}
