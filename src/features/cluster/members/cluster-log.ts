import { decideSeen } from '../../../core/installation/decide.ts';
import type { InstallationState } from '../../../core/installation/state.ts';
import type { Cluster } from './cluster.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { SerialChanges } from '../../../core/engine/commit/serial-changes.ts';

export interface ClusterLogOptions {
  readonly installation: InstallationState;
  readonly cluster: Pick<Cluster, 'seen'>;
  readonly changes: SerialChanges;
  /** Name of this node. */
  readonly node: string;
}

const SELF: Scope = { actor: 'ippool', requestId: 'cluster' };
const NOBODY = { at: 0, actor: '', request_id: '' } as const;

/**
 * Records changes of the cluster itself, for the audit log and the event stream. Every node polls and sees the same change, but only one of
 * them ends up recording it.
 */
export class ClusterLog {
  readonly #options: ClusterLogOptions;

  constructor(options: ClusterLogOptions) {
    this.#options = options;
  }

  /** Whether this node has been running longest. That node does the work that only one node should do. */
  get isLeader(): boolean {
    const [first] = this.#options.installation.nodes.keys();
    return first === this.#options.node;
  }

  /** Records how the cluster differs from its last recorded state. @param scope the request that has changed the cluster, if any */
  async poll(scope = SELF): Promise<void> {
    const { installation, cluster, changes } = this.#options;
    const seen = await cluster.seen();
    if (decideSeen(installation, seen, NOBODY).length === 0) return;
    await changes.run(scope, (origin) => decideSeen(installation, seen, origin));
  }
}
