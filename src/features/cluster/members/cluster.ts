import { PoolError } from '../../../base/errors.ts';
import { isNearlyFull, type LiveNode, type Member, type Membership } from '../membership.ts';
import type { SeenCluster } from '../../../core/installation/decide.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import { retry } from '../../../base/timing/retry.ts';

export interface ClusterOptions {
  readonly membership: Membership;
  /** Id of this node. */
  readonly node: string;
  /** The name of the cluster. If undefined, the store's ID for the cluster is used. */
  readonly name: string | undefined;
  /** Whether each node runs its own etcd member. If so, every learner (a member that cannot vote yet) belongs to one of our nodes. */
  readonly ownsMembers: boolean;
  readonly probe: ProcessProbe;
  /** How long a change of the members is retried while the members are still connecting to each other, in milliseconds. */
  readonly settleMs: number;
}

/** Probes the processes directly, because the shared store lists a killed one for up to 15 s. */
export interface ProcessProbe {
  /** Tests whether a member responds at its address. Undefined if only the store can tell the state of the members. */
  readonly member: ((address: string) => Promise<boolean>) | undefined;
  /** Whether a node responds; true also if that cannot be determined. */
  readonly node: (node: LiveNode) => Promise<boolean>;
}

/** A member, and whether it responds. A member that does not respond has no `state`. */
export interface ProbedMember extends Member {
  readonly responds: boolean;
  /** Whether the member's database is so full that it will soon refuse changes. */
  readonly isNearlyFull: boolean;
}

export interface ClusterOverview {
  readonly cluster: string;
  readonly node: string;
  /** The member that this node runs, if it runs one. */
  readonly own: ProbedMember | undefined;
  readonly leader: ProbedMember | undefined;
  /** The members, sorted by node, with numbers in numeric order: 2 comes before 10. */
  readonly members: readonly ProbedMember[];
  /** The processes that are alive, sorted by node. Undefined if that cannot be determined at the moment. */
  readonly nodes: readonly LiveNode[] | undefined;
  /** For each other node, the running nodes that it has reported as unreachable. */
  readonly unreached: ReadonlyMap<string, readonly string[]>;
}

/** {@link Cluster.tend} looks for learners that this node did not add only once in this many calls. */
const POLL_EVERY = 10;
/** Milliseconds between two attempts to change the members. */
const RETRY_MS = 500;

/** The use cases of the nodes of a cluster. */
export class Cluster {
  readonly #options: ClusterOptions;
  #calls = 0;
  #expects = false;

  constructor(options: ClusterOptions) {
    this.#options = options;
  }

  /** @throws PoolError `node_not_found` if the scope is limited to networks, a tenant, or a host */
  async status(scope: Scope): Promise<ClusterOverview> {
    refuseLimited(scope);
    const { node, name } = this.#options;
    const [{ id, members }, nodes] = await Promise.all([this.#members(), this.#nodes().catch(() => undefined)]);
    return {
      cluster: name ?? id,
      node,
      own: members.find((member) => member.node === node),
      leader: leaderOf(members),
      members,
      unreached: unreachedByOthers(nodes?.registered ?? [], node),
      nodes: nodes?.alive.filter((live) => members.find((member) => member.node === live.node)?.responds !== false),
    };
  }

  /** The nodes that have reported to the database recently, including those that this node cannot reach. */
  async registered(): Promise<LiveNode[]> {
    return (await this.#options.membership.nodes()).toSorted(byNode);
  }

  /**
   * Lists the nodes for a caller that may have to switch between them, whatever its scope.
   *
   * @returns `members`: the names of all nodes, including those that are down; undefined unless each node runs a member
   */
  async roster(): Promise<{ own: string; live: LiveNode[]; members: string[] | undefined }> {
    const { membership, node: own, ownsMembers } = this.#options;
    const [live, cluster] = await Promise.all([this.registered(), ownsMembers ? membership.cluster() : undefined]);
    return { own, live, members: cluster?.members.map(({ node }) => node) };
  }

  /** Returns the cluster as its database knows it. It probes no process, so a node that this one cannot reach is still listed. */
  async seen(): Promise<SeenCluster> {
    const { membership, node } = this.#options;
    const [{ members }, live] = await Promise.all([membership.cluster(), membership.nodes()]);
    const leader = leaderOf(members.map((member) => ({ ...member, responds: true })));
    return { nodes: [...new Set([node, ...live.map((each) => each.node)])], members, leader: leader?.node };
  }

  /**
   * Adds a member as a learner, which is promoted when it has started and caught up. While another learner awaits promotion, it
   * retries for up to `settleMs`.
   *
   * @throws PoolError `node_exists`, `quorum_at_risk`
   */
  async add(scope: Scope, node: string, address: string): Promise<void> {
    refuseLimited(scope);
    const { membership } = this.#options;
    const { members } = await this.#members();
    const double = members.find((member) => member.node === node || member.address === address);
    if (double) {
      const facts = { node_id: double.node, addr: double.address };
      throw new PoolError('node_exists', `Node ${double.node} is already a member, at ${double.address}`, facts);
    }
    await this.#change(() => membership.add(node, address));
    this.#expects = true;
  }

  /**
   * Removes a member, and then fences its node off, so that the node's writes no longer take effect. A node without a member is only fenced
   * off. The order matters: a fenced node exits, which must not happen if etcd then refuses to remove its member. If the first step
   * succeeds and the second fails, a retry that names the node finishes the removal.
   *
   * @param named a node, or the ID or address of a member
   * @param revokeTokens revokes the tokens of a node, and returns whether it had any
   * @throws PoolError `node_not_found`, `quorum_at_risk`
   */
  async remove(scope: Scope, named: string, revokeTokens?: (node: string) => Promise<boolean>): Promise<void> {
    refuseLimited(scope);
    const { membership, node: own, settleMs } = this.#options;
    const { members } = await this.#members();
    const member = members.find(({ id, node, address }) => [node, id, address].includes(named));
    if (member && !member.isLearner) refuseLoss(members, member);
    const node = member?.node ?? named;

    // A node that removes itself loses its own member. So it has no election to wait for, and can store nothing afterward.
    const isOwn = node === own;
    const limitMs = member && !isOwn ? settleMs : 0;
    if (isOwn) await revokeTokens?.(node);
    if (member) await this.#change(() => outlastElection(() => membership.remove(member.id), limitMs));
    const wasKnown = await outlastElection(() => membership.fenceOff(node), limitMs);

    // The caller may use one of these tokens, and would need it to repeat a step that has failed.
    const hadTokens = !isOwn && revokeTokens && (await outlastElection(() => revokeTokens(node), limitMs));
    if (!member && !wasKnown && !hadTokens) {
      throw new PoolError('node_not_found', `Node ${named} not found`, { node_id: named });
    }
  }

  /** Promotes learners that have caught up. Called about every second; most calls do nothing. */
  async tend(): Promise<void> {
    const { membership, ownsMembers } = this.#options;
    const isDue = this.#calls++ % POLL_EVERY === 0;
    if (!this.#expects && !(ownsMembers && isDue)) return;
    const { members } = await membership.cluster();
    const learners = members.filter(({ isLearner }) => isLearner);
    const promoted = await Promise.all(learners.map(({ id }) => membership.promote(id)));
    this.#expects = promoted.includes(false);
  }

  async #members(): Promise<{ id: string; members: ProbedMember[] }> {
    const { membership, probe, node } = this.#options;
    const { id, members } = await membership.cluster();
    const probed = members.map(async (member): Promise<ProbedMember> => {
      const { state } = member;
      const responds = probe.member && member.node !== node ? await probe.member(member.address) : state !== undefined;
      const known = responds ? state : undefined;
      return { ...member, responds, state: known, isNearlyFull: known !== undefined && isNearlyFull(known) };
    });
    return { id, members: (await Promise.all(probed)).sort(byNode) };
  }

  async #nodes(): Promise<{ registered: readonly LiveNode[]; alive: LiveNode[] }> {
    const { membership, probe, node: own } = this.#options;
    const nodes = await membership.nodes();
    const alive = await Promise.all(nodes.map(async (live) => live.node === own || (await probe.node(live))));
    return { registered: nodes, alive: nodes.filter((_, index) => alive[index]).sort(byNode) };
  }

  /**
   * Changes the members. etcd refuses every change until its members have been connected for 5 s, and refuses a second learner until the
   * first is promoted. Both conditions end by themselves if all members respond, so in that case the change is retried.
   */
  async #change(change: () => Promise<void>): Promise<void> {
    const late = AbortSignal.timeout(this.#options.settleMs);
    await retry(change, async (error) => {
      const isTemporary = error instanceof PoolError && error.code === 'quorum_at_risk';
      return isTemporary && !late.aborted && (await this.#allRespond()) ? RETRY_MS : undefined;
    });
  }

  async #allRespond(): Promise<boolean> {
    return (await this.#members()).members.every(({ responds }) => responds);
  }
}

function unreachedByOthers(nodes: readonly LiveNode[], own: string): Map<string, string[]> {
  const currentIn = ({ unreached = [] }: LiveNode) =>
    nodes.filter((live) => unreached.some(({ node, process }) => node === live.node && process === live.process));
  const others = nodes.filter(({ node }) => node !== own);
  return new Map(others.map((live) => [live.node, currentIn(live).map(({ node }) => node)]));
}

/** Repeats an idempotent call while the store is unavailable, as it is during the election that follows the removal of its leader. */
function outlastElection<T>(call: () => Promise<T>, limitMs: number): Promise<T> {
  const late = AbortSignal.timeout(limitMs);
  return retry(call, (error) => {
    const isUnavailable = error instanceof PoolError && error.code === 'store_unavailable';
    return isUnavailable && limitMs > 0 && !late.aborted ? RETRY_MS : undefined;
  });
}

/** Compares node names with numbers in numeric order, so that node 2 comes before node 10. */
function byNode(a: { readonly node: string }, b: { readonly node: string }): number {
  return a.node.localeCompare(b.node, 'en', { numeric: true });
}

/** The nodes belong to no network, so a caller with a limited scope does not see them. */
function refuseLimited(scope: Scope): void {
  if (!isLimited(scope)) return;
  throw new PoolError('node_not_found', 'No node is visible to this caller: its scope is limited to networks');
}

/** Returns the leader that the members report for the newest Raft term, provided that it responds. */
function leaderOf<M extends Member & { readonly responds: boolean }>(members: readonly M[]): M | undefined {
  const states = members.flatMap(({ state }) => (state?.leader === undefined ? [] : [state]));
  const newest = states.sort((a, b) => b.term - a.term)[0];
  return members.find(({ id, responds }) => responds && id === newest?.leader);
}

/** Refuses to remove a member unless a majority of the remaining voting members is up. */
function refuseLoss(members: readonly ProbedMember[], leaving: ProbedMember): void {
  const rest = members.filter((member) => !member.isLearner && member !== leaving);
  const up = rest.filter(({ responds }) => responds);
  const needed = Math.floor(rest.length / 2) + 1;
  if (up.length >= needed) return;
  const down = rest.filter(({ responds }) => !responds).map(({ node }) => node);
  const why =
    rest.length === 0
      ? `Node ${leaving.node} is the only voting member`
      : `Without node ${leaving.node} the cluster would lose its quorum: of the ${rest.length} others, ${down.join(', ')} cannot be reached. Start or remove the unreachable nodes first`;
  throw new PoolError('quorum_at_risk', `${why}. Nothing was changed`, { node_id: leaving.node, needed, down });
}
