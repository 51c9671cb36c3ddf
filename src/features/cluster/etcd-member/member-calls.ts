import type { EtcdClient } from '../etcd/client.ts';
import type { EtcdHeader } from '../etcd/messages.ts';

export interface EtcdMember {
  readonly ID: string;
  /** The member's name, which is empty until the member has started. */
  readonly name: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs: readonly string[];
  readonly isLearner: boolean;
}
export interface MembersResponse {
  readonly header: EtcdHeader;
  readonly members: readonly EtcdMember[];
}

export interface StatusResponse {
  readonly header: EtcdHeader;
  readonly version: string;
  readonly dbSize: string;
  /** The leader's ID, or "0" if the member knows no leader. */
  readonly leader: string;
  readonly raftIndex: string;
  readonly raftTerm: string;
  readonly raftAppliedIndex: string;
  readonly errors: readonly string[];
  readonly dbSizeInUse: string;
  readonly isLearner: boolean;
}

/** etcd gives up on a membership change after 7 s. This timeout is longer, so that the caller learns the outcome. */
const CHANGE_TIMEOUT_MS = 10_000;

/** A client for etcd's membership and status calls. */
export class MemberCalls {
  readonly #client: EtcdClient;

  constructor(client: EtcdClient) {
    this.#client = client;
  }

  /** @param linearizable if false, returns one member's local list, which works without a leader */
  list(linearizable = true): Promise<MembersResponse> {
    return this.#client.read('Cluster', 'MemberList', { linearizable });
  }

  /** Adds a member. A learner does not vote until it is promoted. */
  add(peerUrls: readonly string[], isLearner: boolean): Promise<MembersResponse> {
    return this.#client.write('Cluster', 'MemberAdd', { peerURLs: peerUrls, isLearner }, CHANGE_TIMEOUT_MS);
  }

  remove(id: string): Promise<MembersResponse> {
    return this.#client.write('Cluster', 'MemberRemove', { ID: id }, CHANGE_TIMEOUT_MS);
  }

  promote(id: string): Promise<MembersResponse> {
    return this.#client.write('Cluster', 'MemberPromote', { ID: id });
  }

  /** Returns the status of the member that answers. If the client has several endpoints, that may be any of them. */
  status(): Promise<StatusResponse> {
    return this.#client.read('Maintenance', 'Status', {});
  }
}
