// The members of a shared store, and the nodes of ippool that use it.

/** A server of the shared store, such as an etcd member. */
export interface Member {
  /** The id that the store assigned. */
  readonly id: string;
  /** The ID of the node that runs this member, or the member's own ID if the node is unknown. */
  readonly node: string;
  /** host:port at which the other members reach it. */
  readonly address: string;
  /** A learner receives all data, but cannot vote yet. */
  readonly isLearner: boolean;
  /** Undefined if the member does not respond and no node has reported its state. */
  readonly state: MemberState | undefined;
}

/** The state that a member reports. */
export interface MemberState {
  /** The ID of the leader that the member follows, or undefined if it knows no leader. */
  readonly leader: string | undefined;
  readonly version: string;
  readonly term: number;
  /** Index of its last log entry. */
  readonly index: number;
  /** Index of the last log entry that it has applied. */
  readonly applied: number;
  readonly bytes: number;
  readonly bytesInUse: number;
  /** The maximum size of the database in bytes, or undefined if the member does not report it. */
  readonly quota: number | undefined;
  /** Active alarms, such as NOSPACE. */
  readonly alarms: readonly string[];
}

/** The fraction of its quota at which a database counts as nearly full. */
const NEARLY = 0.8;

/** Whether the database will soon refuse changes. The quota applies to the file's size, including its free pages. */
export function isNearlyFull({ bytes, quota }: Pick<MemberState, 'bytes' | 'quota'>): boolean {
  return quota !== undefined && bytes >= NEARLY * quota;
}

/** A running node of ippool. */
export interface LiveNode {
  readonly node: string;
  readonly url: string;
  /** If `url` has a wildcard address such as 0.0.0.0, the URLs that the node's certificate covers. */
  readonly urls?: readonly string[];
  /** The SHA-256 of the public key of the node's root CA, if the node presents that CA. */
  readonly authority?: string;
  readonly version: string;
  /** The time on the node's clock, in milliseconds since 1970. */
  readonly clock: number;
  /** Identifies the process on its machine; see base/process/process-identity.ts. */
  readonly process: string;
  /** The running nodes whose members this node does not reach. An entry is outdated once that node has another process. */
  readonly unreached?: readonly Pick<LiveNode, 'node' | 'process'>[];
}

/** Lists and changes the members. When the store does not respond, `promote` returns false and the others throw `store_unavailable`. */
export interface Membership {
  /** The members, and the cluster id that the store assigned. */
  cluster(): Promise<{ readonly id: string; readonly members: readonly Member[] }>;
  nodes(): Promise<readonly LiveNode[]>;
  /** Adds a learner. @throws PoolError `node_exists`, `quorum_at_risk` */
  add(node: string, address: string): Promise<void>;
  /** Promotes a learner to a voting member. @returns false if that fails, usually because the learner has not caught up yet */
  promote(id: string): Promise<boolean>;
  /** Removes a member. Succeeds if it is already gone. @throws PoolError `quorum_at_risk` */
  remove(id: string): Promise<void>;
  /** Invalidates all further writes of a node, and deletes its registration. @returns whether the node was known */
  fenceOff(node: string): Promise<boolean>;
}
