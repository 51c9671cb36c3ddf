import { randomBytes } from 'node:crypto';
import type { TokenAdded } from '../access/events.ts';
import type { Config } from '../config/config.ts';
import type { ClusterSource, ClusterState } from '../migration/cluster-state.ts';
import { exportText } from '../service/transfer/export-text.ts';
import type { Reducers } from '../store/reducers.ts';
import { Replay } from '../store/replay.ts';
import type { Membership } from '../store/membership.ts';
import { FORMAT_VERSION } from '../store/journal/codec/format.ts';
import { replayFolder } from '../store/journal/corrections.ts';
import { formatOf, later, load, repair, setTime, verify } from '../store/journal/offline.ts';
import { allReducers } from './reducers.ts';

export { FIRST_SET } from '../service/core/clock.ts';

/** Works on the whole state in a shared database while no node runs. The settings say where it is. */
export async function withClusterState<T>(config: Config, work: (cluster: ClusterState) => Promise<T>): Promise<T> {
  if (config.postgres !== undefined) return (await import('./postgres-node.ts')).withClusterState(config, word(), work);
  const { withClusterState: open } = await import('./cluster-node.ts');
  return open(config, () => Date.now(), word(), work);
}

/** Reads the whole state in a shared database. The settings say where it is. */
export async function withClusterSource<T>(config: Config, work: (cluster: ClusterSource) => Promise<T>): Promise<T> {
  if (config.postgres !== undefined) return withClusterState(config, work);
  return (await import('./cluster-node.ts')).withClusterSource(config, () => Date.now(), word(), work);
}

/** Looks at the members and the nodes of a cluster, from outside. The settings say where it is. */
export async function withMembership<T>(
  config: Config,
  work: (membership: Pick<Membership, 'cluster' | 'nodes'>) => Promise<T>,
): Promise<T> {
  if (config.postgres !== undefined) return (await import('./postgres-node.ts')).withMembership(config, work);
  return (await import('./cluster-node.ts')).withMembership(config, () => Date.now(), work);
}

/** See {@link ./lone-member.ts}. */
export async function withNewMember<T>(config: Config, work: () => Promise<T>): Promise<T> {
  return (await import('./lone-member.ts')).withNewMember(config, work);
}

/** See {@link ./lone-member.ts}. */
export async function withLoneMember<T>(dir: string, binary: string, work: (url: string) => Promise<T>): Promise<T> {
  return (await import('./lone-member.ts')).withLoneMember(dir, binary, work);
}

/** A new unique text. */
export function word(): string {
  return randomBytes(8).toString('hex');
}

/** All event families of a data folder, without a state. */
export function emptyReducers(): Reducers {
  return allReducers();
}

/** Operations on a data folder that no server uses. */
export const offline = {
  verify: (dir: string) => verify(dir, emptyReducers()),
  /** The format version of a folder, and the newest one that this ippool knows. */
  format: async (dir: string) => ({ version: await formatOf(dir), newest: FORMAT_VERSION }),
  /**
   * Reads a folder without a lock, as a start would: how many allocations it has, its newest time, and its tokens that expire.
   * Call it while no server uses the folder; one may start meanwhile.
   */
  look: async (dir: string) => {
    const reducers = emptyReducers();
    const replay = new Replay(reducers);
    await replayFolder(dir, replay);
    replay.correct();
    const facts = { allocations: 0, newest: 0, expiring: [] as { readonly name: string; readonly at: number }[] };
    for (const event of reducers.snapshot().events) {
      if (reducers.kindOf(event) === 'allocations') facts.allocations++;
      facts.newest = Math.max(facts.newest, event.at ?? 0);
      const { type, name, expires_at: at } = event as Partial<TokenAdded>;
      if (type === 'token_added' && name !== undefined && at !== undefined) facts.expiring.push({ name, at });
    }
    return facts;
  },
  /** @param now milliseconds since 1970 */
  repair: (dir: string, acceptLoss: boolean, now: number) => repair(dir, emptyReducers(), acceptLoss, now),
  /** @param time milliseconds since 1970 */
  later: (dir: string, time: number) => later(dir, emptyReducers(), time),
  /** @param time milliseconds since 1970 */
  setTime: (dir: string, time: number) => setTime(dir, emptyReducers(), time),
  /** The state of a folder as the server exports it, in pieces of text. @param now milliseconds since 1970 */
  export: async (dir: string, now: number) =>
    exportText((await load(dir, emptyReducers())).export({ now, includes: () => true })),
} as const;
