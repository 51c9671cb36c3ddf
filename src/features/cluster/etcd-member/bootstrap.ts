import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { LostQuorum } from '../../../base/lost-quorum.ts';
import { memberUrlOf } from '../../../config/cluster-file.ts';
import { folderOf, type InitialCluster } from './arguments.ts';
import type { MemberSettings } from '../../../config/member-settings.ts';
import { sleep } from '../../../base/timing/retry.ts';
import { gateHeadersFor } from './gate/gate.ts';
import { getFromPeer, NotAdmittedError, type Peer, PEER_TIMEOUT_MS, peersIn } from './peer-port.ts';

interface Voter {
  readonly name: string;
  readonly url: string;
  readonly isOwn: boolean;
}

type Log = (level: 'info' | 'warn', facts: object, message: string) => void;

const PROBE_MS = 500;
/** How long to wait for a restarted member to replay its log. Replaying 90,000 entries took about 40 ms. */
const REPLAY_MS = 250;
const AGAIN_MS = 1000;
const SAY_AGAIN_MS = 10_000;

/**
 * Decides whether the node's member starts as part of a new cluster, or is added to a running one. `cluster join` is used in both cases:
 * for the second and third node of a new cluster, and for an additional node. So this function asks the other members for their list:
 *
 *     they list this node by name                            part of a new cluster
 *     they list the address of this node without a name      added to an existing cluster
 *     they do not list this node, or do not admit it         wait until an operator adds it
 *     no member responds                                     part of a new cluster if `initial_members` has this node; otherwise wait
 *
 * Without `join` in the cluster file, the member is part of a new cluster, and no other member is asked. A member that already has data
 * resumes from it, and etcd then ignores these arguments.
 */
export async function beginningOf(settings: MemberSettings, log: Log): Promise<InitialCluster> {
  const { file } = settings;
  const urls = Object.entries(file.initial_members).map(
    ([name, address]) => [name, memberUrlOf(settings, address)] as const,
  );
  const begin: InitialCluster = { state: 'new', members: Object.fromEntries(urls) };
  if (!isJoining(settings)) return begin;

  const own = memberUrlOf(settings, file.raft_addr);
  const others = urls.flatMap(([, url]) => (url === own ? [] : [url]));
  const isListed = others.length < urls.length;

  for (let waited = 0; ; waited += AGAIN_MS) {
    const peers = await firstResponse(others.map((url) => requestMembers(settings, url)));
    const place = peers?.find(({ peerURLs }) => peerURLs.includes(own));
    if (place && !place.name) return { state: 'existing', members: withNames(peers ?? [], own, String(file.node_id)) };
    if (place || (!peers && isListed)) return begin;

    if (waited % SAY_AGAIN_MS === 0) {
      const what = `POST /api/v1/cluster/nodes {"node_id":${JSON.stringify(file.node_id)},"addr":"${file.raft_addr}"}`;
      const facts = { node_id: file.node_id, raft_addr: file.raft_addr, members: others };
      const why = peers
        ? `waiting to be added; send ${what} to an existing node. If it is a member already, let the others reach that address`
        : 'waiting for a member to respond';
      log('warn', facts, `this node is not yet a member of the cluster: ${why}`);
    }
    await sleep(AGAIN_MS);
  }
}

/** Whether the member is set to join a cluster, and has no etcd data yet. */
function isJoining(settings: MemberSettings): boolean {
  return settings.file.join && !existsSync(join(folderOf(settings), 'member'));
}

/**
 * Whether the node's starting member waits for other machines: it has not joined yet, or too few members respond for a quorum.
 *
 * @param isLate whether the member should have a leader by now; the other members then count as missing even if they respond
 */
export async function waitsForOthers(settings: MemberSettings, isLate: boolean): Promise<boolean> {
  if (isJoining(settings)) return true;
  if (isLate) return (await votersOf(settings, PROBE_MS)).some(({ isOwn }) => !isOwn);
  return (await findLostQuorum(settings, PROBE_MS)) !== undefined;
}

/**
 * Says which voting members are missing, if this node reaches no majority. It uses only the peer ports, because a member that has started
 * without a quorum does not answer on its client port.
 */
export async function findLostQuorum(settings: MemberSettings, timeout: number): Promise<LostQuorum | undefined> {
  const { voters, missing } = await probeVoters(settings, timeout);
  const total = voters.length;
  const reached = total - missing.length;
  if (total === 0 || reached > total / 2) return undefined;
  // While a restarted member replays its log, it lists only the members that it has read so far, so check that the list stays the same.
  await sleep(REPLAY_MS);
  if (!isDeepStrictEqual(await votersOf(settings, timeout), voters)) return undefined;
  return { reached, total, node: String(settings.file.node_id), missing };
}

/** Lists the voting members, and names those that do not respond within `timeout` milliseconds. */
export async function probeVoters(
  settings: MemberSettings,
  timeout: number,
): Promise<{ voters: Voter[]; missing: string[] }> {
  const voters = await votersOf(settings, timeout);
  const others = voters.filter(({ isOwn }) => !isOwn);
  const responses = await Promise.allSettled(others.map(({ url }) => requestMembers(settings, url, timeout)));
  const missing = others.filter((_, index) => responses[index]?.status === 'rejected').map(({ name }) => name);
  return { voters, missing: missing.sort() };
}

/** Asks the node's own member for the voting members. The list is empty if it does not respond. */
async function votersOf(settings: MemberSettings, timeout: number): Promise<Voter[]> {
  const { raft_addr, node_id } = settings.file;
  const own = memberUrlOf(settings, raft_addr);
  // Try the loopback address too, because at boot the machine may not have its own address yet.
  const local = memberUrlOf(settings, raft_addr.replace(/^.*:/, '127.0.0.1:'));
  const urls = settings.file.tls_auto ? [own, local] : [own];
  const peers = (await firstResponse(urls.map((url) => requestMembers(settings, url, timeout)))) ?? [];
  return peers.flatMap(({ name, peerURLs: [url], isLearner }) =>
    isLearner || url === undefined ? [] : [{ name: name ?? url, url, isOwn: url === own || name === String(node_id) }],
  );
}

/** Maps member names to peer URLs, with placeholders for unnamed members: etcd requires a name for each, but compares only the URLs. */
function withNames(peers: readonly Peer[], own: string, ownName: string): Record<string, string> {
  return Object.fromEntries(
    peers.flatMap(({ name, peerURLs }, i) => {
      const known = peerURLs.includes(own) ? ownName : (name ?? `unnamed-${i}`);
      return peerURLs.map((url) => [known, url]);
    }),
  );
}

/** Returns the first list of members. It is empty if those that respond do not admit this node. */
async function firstResponse(requests: readonly Promise<Peer[]>[]): Promise<Peer[] | undefined> {
  try {
    return await Promise.any(requests);
  } catch (error) {
    return (error as AggregateError).errors.some((each) => each instanceof NotAdmittedError) ? [] : undefined;
  }
}

/** Whether the member at a `raft_addr` responds on its peer port within `timeout` milliseconds. */
export function memberResponds(settings: MemberSettings, address: string, timeout: number): Promise<boolean> {
  return requestMembers(settings, memberUrlOf(settings, address), timeout).then(
    () => true,
    () => false,
  );
}

async function requestMembers(settings: MemberSettings, url: string, timeout = PEER_TIMEOUT_MS): Promise<Peer[]> {
  const { tls } = settings;
  const files = tls && { ca: readFileSync(tls.ca), cert: readFileSync(tls.cert), key: readFileSync(tls.key) };
  return peersIn(await getFromPeer(`${url}/members`, { timeout, headers: gateHeadersFor(settings, url), ...files }));
}
