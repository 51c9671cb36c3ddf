import { setTimeout as sleep } from 'node:timers/promises';
import { eventually, until } from '../../../support/until.ts';
import type { Caller } from '../caller.ts';
import type { Cluster } from '../cluster.ts';
import type { Delay } from '../delay.ts';
import type { Node } from '../node.ts';
import type { Fault } from './fault.ts';

/** Attempts. The request may use a connection that the node gives up for other reasons. */
const ATTEMPTS = 10;
const RETRIES = 5;
/** In the name of a record of the first node. */
const RECORD = '/n1/';
/** Until the last lease has expired. Otherwise its expiry may end the segment, and what arrives later has no effect in any case. */
const SETTLED_MS = 3_000;
/** Time for a request to get from the cable to where everybody sees it, also on a busy machine. */
const ARRIVAL_MS = 2_000;

export const LATE: readonly Fault[] = [
  {
    // node ──── allocate ─────────────────────────────────────> database: it must not take effect any more
    //      └─── allocate ──> done     release ──> done
    name: 'late first attempt, after its retry and a release',
    short: true,
    // No other owner may take the address: that would stop the late attempt, but the fence alone must stop it.
    isQuiet: true,
    async strike({ cluster, caller }) {
      const [node] = cluster.nodes as [Node];
      await sleep(SETTLED_MS);
      await eventually(() => caller.choose(node, 'random'));
      for (let i = 0; i < ATTEMPTS; i++) {
        const bytes = await arrivesLate(cluster, caller, `late-${i}`);
        if (bytes === 0) continue;
        await eventually(() => caller.choose(node, 'round-robin'));
        return `${bytes} bytes arrived late`;
      }
      throw new Error('the fault did not fire: nothing arrived late');
    },
  },
];

/** Returns how many bytes arrived late; 0 when no request could be delayed. */
async function arrivesLate({ nodes, delays }: Cluster, caller: Caller, owner: string): Promise<number> {
  const [node, other] = nodes as [Node, Node];
  // Only one request is delayed: the next attempt must get through.
  let holding: Delay | undefined;
  for (const delay of delays) {
    delay.arm(RECORD, () => {
      holding = delay;
      for (const each of delays) each.disarm();
    });
  }
  // The node itself retries, with another server or connection. On a busy machine that takes longer than the request may: then the
  // caller retries, too.
  let { outcome, ip } = await caller.allocate(node, owner);
  for (let i = 0; i < RETRIES && outcome !== 'done'; i++) ({ outcome, ip } = await caller.allocate(node, owner));
  const released = await caller.release(node, owner);
  const late = holding?.flush() ?? '';
  await sleep(ARRIVAL_MS);
  const lookUp = (at: Node) =>
    until(`${at.name} answers a lookup`, async () => {
      const answer = await caller.lookup(at, owner);
      return answer.outcome === 'done' && answer;
    });
  const found = [await lookUp(node), await lookUp(other)].find((each) => each.ip);
  if (outcome !== 'done' || released.outcome !== 'done') return 0;
  // The checker cannot tell if the caller has retried: it allows a request without a response to take effect at any time.
  if (found) throw new Error(`the late attempt took effect: ${owner} has ${found.ip} after its release`);
  // Of two attempts with the same address the claims of the late one would not hold either.
  return late.includes(`"vm_id":"${owner}"`) && !late.includes(`"ip":"${ip}"`) ? late.length : 0;
}
