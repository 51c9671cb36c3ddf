import { decideSeen } from '../../system/decide.ts';
import type { SystemState } from '../../system/state.ts';
import type { Cluster } from './cluster.ts';
import type { Scope } from '../core/scope.ts';
import type { SerialChanges } from '../core/serial-changes.ts';

export interface ClusterLogOptions {
  readonly system: SystemState;
  readonly cluster: Pick<Cluster, 'seen'>;
  readonly changes: SerialChanges;
  /** Name of this node. */
  readonly node: string;
}

const SELF: Scope = { actor: 'ippool', requestId: 'cluster' };
const NOBODY = { at: 0, actor: '', request_id: '' } as const;

/**
 * Records what changes about the cluster itself, for the audit log and the events. Every node looks, and one of them records what
 * all of them see.
 */
export class ClusterLog {
  readonly #options: ClusterLogOptions;

  constructor(options: ClusterLogOptions) {
    this.#options = options;
  }

  /** Whether this node has been running longest. What only one of them should do is its work. */
  get isLeader(): boolean {
    const [first] = this.#options.system.nodes.keys();
    return first === this.#options.node;
  }

  /** Compares the cluster with what was recorded last. @param scope of the request that has changed it, if there was one */
  async poll(scope = SELF): Promise<void> {
    const { system, cluster, changes } = this.#options;
    const seen = await cluster.seen();
    if (decideSeen(system, seen, NOBODY).length === 0) return;
    await changes.run(scope, (origin) => decideSeen(system, seen, origin));
  }
}
