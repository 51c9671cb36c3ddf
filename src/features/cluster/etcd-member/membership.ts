import { PoolError } from '../../../base/errors.ts';
import type { LiveNode, Member, Membership, MemberState } from '../membership.ts';
import { EtcdClient } from '../etcd/client.ts';
import type { EtcdTls } from '../etcd/endpoint.ts';
import { EngineError, type Engine, type DocumentView } from '../log/engine.ts';
import { escapedName, JOIN, textIn } from '../log/names.ts';
import { fenceOff, type PublishedNode, publishedNodes } from '../log/nodes.ts';
import { TIME_LIMITS } from '../../../base/timing/time-limits.ts';
import { MemberCalls, type EtcdMember } from './member-calls.ts';
import { MemberQuotas } from './quota.ts';
import { decimalOf, hexMemberId, memberStateOf } from './member-state.ts';
import { sleep } from '../../../base/timing/retry.ts';

export interface EtcdMembershipOptions {
  readonly client: EtcdClient;
  /** The engine for the same etcd cluster, which stores the registrations of nodes. */
  readonly engine: Engine;
  readonly tls: EtcdTls | undefined;
  /** How long a member may take to report its state, in milliseconds. */
  readonly probeMs?: number;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

const AGAIN_MS = 100;
const SAY_AGAIN = 50;

/** The status that the member at an endpoint reports. */
interface Response {
  readonly id: string;
  readonly isLearner: boolean;
  readonly state: MemberState;
}

/**
 * Lists and changes the members of an etcd cluster. A member's state is read from its client port. If that port is reachable only from the
 * member's own machine, the state is taken from the registration of the node that runs the member.
 */
export class EtcdMembership implements Membership {
  readonly #options: EtcdMembershipOptions;
  readonly #probeMs: number;
  readonly #calls: MemberCalls;
  readonly #clients = new Map<string, EtcdClient>();
  readonly #quotas: MemberQuotas;

  constructor(options: EtcdMembershipOptions) {
    this.#options = options;
    this.#probeMs = options.probeMs ?? TIME_LIMITS.probeMs;
    this.#calls = new MemberCalls(options.client);
    this.#quotas = new MemberQuotas(options.tls, options.now, this.#probeMs);
  }

  async cluster(): Promise<{ id: string; members: Member[] }> {
    // Without a leader, fall back to one member's local list. It may be stale, but helps an operator to diagnose the outage.
    const [{ header, members }, published, places] = await Promise.all([
      this.#calls.list().catch(() => this.#calls.list(false)),
      this.#registered().catch(() => []),
      this.#places().catch(() => new Map()),
    ]);
    const states = new Map(published.flatMap(({ member }) => (member ? [[member.id, member.state] as const] : [])));
    const found = members.map(async (member): Promise<Member> => {
      const [url = ''] = member.peerURLs;
      const address = url.replace(/^\w+:\/\//, '');
      return {
        id: hexMemberId(member.ID),
        node:
          member.name === '' ? ((places as Map<string, string>).get(address) ?? hexMemberId(member.ID)) : member.name,
        address,
        isLearner: member.isLearner,
        state: (await this.#ask(member)) ?? states.get(hexMemberId(member.ID)),
      };
    });
    return { id: hexMemberId(header.cluster_id), members: await Promise.all(found) };
  }

  nodes(): Promise<LiveNode[]> {
    return this.#registered();
  }

  async add(node: string, address: string): Promise<void> {
    const { engine } = this.#options;
    const place = escapedName(JOIN, node);
    // The new member's URL uses the same scheme as the existing members.
    const { members } = await this.#calls.list();
    const scheme = members[0]?.peerURLs[0]?.startsWith('https:') === true ? 'https' : 'http';
    await engine.change({ put: [[place, address]] });
    try {
      await changing(this.#calls.add([`${scheme}://${address}`], true));
    } catch (error) {
      // After a refusal, delete the join entry. After an unknown outcome, keep it, because the member may have been added and needs its
      // name.
      const isRefused = error instanceof PoolError && error.code !== 'store_unavailable';
      if (isRefused) await engine.change({ remove: [place] });
      throw error;
    }
  }

  async promote(id: string): Promise<boolean> {
    try {
      await this.#calls.promote(decimalOf(id));
      return true;
    } catch (error) {
      if (error instanceof EngineError) return false; // the caller tries again later, usually because the learner has not caught up
      throw error;
    }
  }

  async remove(id: string): Promise<void> {
    await changing(this.#calls.remove(decimalOf(id)).then(nothing, unlessGone));
  }

  fenceOff(node: string): Promise<boolean> {
    return fenceOff(this.#options.engine, node);
  }

  /** Returns the status of the member at a URL, or undefined if it does not respond. */
  async state(url: string): Promise<Response | undefined> {
    return this.#state(url, () => false);
  }

  /**
   * Resolves when the member at an endpoint has a leader and is a voting member.
   *
   * @param waiting called periodically with the reason for the wait
   * @throws PoolError `store_unavailable` when either side rejects the other's certificate
   */
  async takesPart(url: string, waiting: (what: string) => void, signal?: AbortSignal): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      signal?.throwIfAborted();
      const response = await this.#state(url, ({ failure }) => failure === 'distrusted');
      if (response?.state.leader !== undefined && !response.isLearner) return;
      const lack = response?.isLearner === true ? 'it is still catching up' : 'it is waiting for the other members';
      if (attempt % SAY_AGAIN === 0) waiting(lack);
      await sleep(AGAIN_MS);
    }
  }

  /** Whether the cluster refuses changes because a member's database is full. False if the member at the URL does not respond. */
  async isFull(url: string): Promise<boolean> {
    const status = await new MemberCalls(this.#client(url)).status().catch(nothing);
    return status?.errors.some((error) => error.includes('alarm:NOSPACE')) ?? false;
  }

  async #state(url: string, isHopeless: (error: EngineError) => boolean): Promise<Response | undefined> {
    try {
      const status = await new MemberCalls(this.#client(url)).status();
      const state = memberStateOf(status, await this.#quotas.of(url));
      return { id: hexMemberId(status.header.member_id), isLearner: status.isLearner, state };
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      if (isHopeless(error)) throw error;
      return undefined;
    }
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  /** Asks a member for its state. The response's ID is checked, because a loopback URL reaches this node's own member instead. */
  async #ask({ ID, clientURLs }: EtcdMember): Promise<MemberState | undefined> {
    const responses = await Promise.all(clientURLs.map((url) => this.state(url)));
    return responses.find((response) => response?.id === hexMemberId(ID))?.state;
  }

  async #registered(): Promise<PublishedNode[]> {
    return publishedNodes(await this.#view());
  }

  /** Maps peer addresses to the nodes that were added with them, to identify members that have not published their name yet. */
  async #places(): Promise<Map<string, string>> {
    const documents = await (await this.#view()).list(JOIN);
    // A refused join can leave a stale entry, so the newest entry for an address wins.
    const inOrder = documents.sort((a, b) => a.position - b.position);
    return new Map(inOrder.map(({ name, value }) => [value.toString(), textIn(JOIN, name)]));
  }

  /** Returns a linearizable view, or one member's local view if there is no leader. */
  #view(): Promise<DocumentView> {
    const { engine } = this.#options;
    return engine.view().catch(() => engine.view(true));
  }

  #client(url: string): EtcdClient {
    const { tls, now } = this.#options;
    const known = this.#clients.get(url);
    if (known) return known;
    const made = new EtcdClient({ endpoints: [url], tls, timeoutMs: this.#probeMs, now });
    this.#clients.set(url, made);
    return made;
  }
}

/** Awaits a membership change, and translates etcd's known refusals to ippool's errors. */
async function changing<T>(call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    const { message } = error;
    const found = REFUSALS.find(({ said }) => said.test(message));
    if (!found) throw error;
    throw new PoolError(found.code, found.message, { etcd: message }, error);
  }
}

const REFUSALS = [
  {
    said: /Peer URLs already exists|member ID already exist/,
    code: 'node_exists',
    message: 'A node with this address is already a member',
  },
  {
    said: /too many learner members/,
    code: 'quorum_at_risk',
    message: 'Another node is being added: wait until it has caught up, or remove it',
  },
  {
    said: /unhealthy cluster|not enough started members/,
    code: 'quorum_at_risk',
    message: 'The cluster would lose its quorum, so nothing was changed. Start the members that are down first',
  },
] as const;

const nothing = () => undefined;

/** Ignores the error that a member is already gone, because an earlier attempt may have removed it without a response. */
function unlessGone(error: unknown): void {
  if (!(error instanceof EngineError) || !/member not found|permanently removed/.test(error.message)) throw error;
}
