import type { NamedAddress } from '../../../../api/values/name-blocks.ts';
import type { VmOnHost } from '../local-vm.ts';

/** The current state of some addresses and VMs. Feeds that send the same content share one object, so that it is encoded once. */
export interface FeedMessage {
  readonly names: readonly NamedAddress[];
  readonly vms: readonly VmOnHost[];
  /** The digests that the agent has sent and that match no block of names. */
  readonly stale?: readonly string[];
  /** Whether the messages so far have covered the whole initial state. */
  readonly isComplete: boolean;
}

/** The connection to one agent. */
export interface FeedSink {
  /** Returns a promise if the agent is lagging. The promise resolves when the agent can take more. */
  send(message: FeedMessage): Promise<void> | undefined;
  end(): void;
  fail(error: unknown): void;
}
