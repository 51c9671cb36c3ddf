import type { TokenAdded } from '../../core/access/events.ts';
import type { Config } from '../../config/config.ts';
import type { ClusterSource, ClusterState } from '../migration/cluster-state.ts';
import { exportText } from '../../features/ipam/transfer/export-text.ts';
import type { Reducers } from '../../core/store/reducers.ts';
import { Replay } from '../../core/store/replay.ts';
import type { Membership } from '../../features/cluster/membership.ts';
import { FORMAT_VERSION } from '../../core/store/journal/codec/format.ts';
import { replayFolder } from '../../core/store/journal/corrections.ts';
import { journalFormatOf, later, load, repair, setTime, verifyDataFolder } from '../../core/store/journal/offline.ts';
import { allReducers } from './reducers.ts';
import { word } from './word.ts';

export { FIRST_SET } from '../../core/engine/time/clock.ts';
export { moveAside } from '../../core/store/journal/create.ts';

/** Runs `work` on the whole state in the configured shared database, while no node is running. */
export async function withClusterState<T>(config: Config, work: (cluster: ClusterState) => Promise<T>): Promise<T> {
  if (config.postgres !== undefined) {
    return (await import('./postgres-node.ts')).withPostgresState(config, word(), work);
  }
  const { withEtcdState } = await import('./cluster-node.ts');
  return withEtcdState(config, () => Date.now(), word(), work);
}

/** Lets `work` read the whole state in the configured shared database. */
export async function withClusterSource<T>(config: Config, work: (cluster: ClusterSource) => Promise<T>): Promise<T> {
  if (config.postgres !== undefined) return withClusterState(config, work);
  return (await import('./cluster-node.ts')).withEtcdSource(config, () => Date.now(), word(), work);
}

/** Lets `work` inspect the members and nodes of the configured cluster without joining it. */
export async function withMembership<T>(
  config: Config,
  work: (membership: Pick<Membership, 'cluster' | 'nodes'>) => Promise<T>,
): Promise<T> {
  if (config.postgres !== undefined) return (await import('./postgres-node.ts')).withPostgresMembership(config, work);
  return (await import('./cluster-node.ts')).withEtcdMembership(config, () => Date.now(), work);
}

/** See {@link ./lone-member.ts}. */
export async function withNewMember<T>(config: Config, work: () => Promise<T>): Promise<T> {
  return (await import('./lone-member.ts')).runNewMember(config, work);
}

/** See {@link ./lone-member.ts}. */
export async function withLoneMember<T>(dir: string, binary: string, work: (url: string) => Promise<T>): Promise<T> {
  return (await import('./lone-member.ts')).runLoneMember(dir, binary, work);
}

/** See {@link ./lone-member.ts}. */
export async function withMemberPreview<T>(dir: string, binary: string, work: (url: string) => Promise<T>): Promise<T> {
  return (await import('./lone-member.ts')).runMemberPreview(dir, binary, work);
}

/** Returns the reducers of all event families, each with an empty state. */
export function emptyReducers(): Reducers {
  return allReducers();
}

/** Operations on a data folder that no server uses. */
export const offline = {
  verify: (dir: string) => verifyDataFolder(dir, emptyReducers()),
  /** The format version of a folder, and the newest one that this ippool knows. */
  format: async (dir: string) => ({ version: await journalFormatOf(dir), newest: FORMAT_VERSION }),
  /**
   * Replays a folder without locking it, and returns the number of allocations, the newest timestamp, and the tokens that expire. Call
   * this while no server uses the folder. Since no lock is taken, the call does not keep a server from starting.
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
  /** Returns the state of a folder in the server's export format, in chunks of text. @param now milliseconds since 1970 */
  export: async (dir: string, now: number) =>
    exportText((await load(dir, emptyReducers())).export({ now, includes: () => true })),
} as const;
