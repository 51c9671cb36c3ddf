// For the faults in which a database loses changes that the nodes have applied. Each node must notice that, and exit.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../../support/until.ts';
import type { Caller } from '../caller.ts';
import type { Node } from '../node.ts';
import { fired } from './fault.ts';

/** A node notices within a second or two, and reconnects within a few; generous, for a busy machine. */
const PATIENCE_MS = 30_000;
/** The database went back, or the fence of the node did. */
const EXITS = [1, 75];

/**
 * Makes changes that the checker does not know, because they will be lost. Resolves when these nodes have applied them: a node that
 * has never seen them has nothing to notice, and rightly keeps running.
 */
export async function makeDoomedChanges(caller: Caller, nodes: readonly Node[]): Promise<void> {
  const change = async () => {
    await caller.choose(nodes[0]!, 'random');
    await caller.choose(nodes[0]!, 'round-robin');
    for (const node of nodes) await caller.catchUp(node);
  };
  await eventually(change, { everyMs: 200, limitMs: PATIENCE_MS });
}

/** Call it before the loss. @returns the exit codes of the nodes; null for one that keeps running */
export function exitCodesOf(nodes: readonly Node[]): Promise<(number | null)[]> {
  return Promise.all(nodes.map((node) => Promise.race([node.ended(), sleep(PATIENCE_MS, null, { ref: false })])));
}

/** Starts the nodes again, and ends the wait. @throws Error unless all have exited because of the loss */
export async function restartExited(nodes: readonly Node[], codes: readonly (number | null)[]): Promise<string> {
  const haveExited = codes.every((code) => code !== null && EXITS.includes(code));
  const said = fired(haveExited, `the nodes have ended with ${codes.map(String).join(', ')}`);
  for (const node of nodes) await node.startWithRetry();

  // No host brings back the addresses of these clients, so the network waits for an operator.
  const resume = () => fetch(`${nodes[0]!.url}/api/v1/resume`, { method: 'POST' });
  await eventually(async () => assert.equal((await resume()).status, 200), { limitMs: PATIENCE_MS });
  return said;
}
