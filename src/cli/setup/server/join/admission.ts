import { ApiError, type Client, type ClusterStatus } from '../../../../client/client.ts';
import type { MemberSettings } from '../../../../config/member-settings.ts';
import { MemberProcess } from '../../../../features/cluster/etcd-member/process.ts';
import { retry } from '../../../../base/timing/retry.ts';
import type { SetupStep } from '../../steps.ts';
import { portOf } from '../node/peer-address.ts';

const RETRY_MS = 1000;
const ATTEMPTS = 5;

/** Adds a new node's etcd member to the cluster, and removes it again if the join fails. */
export class Admission {
  readonly #cluster: Client['cluster'];
  readonly #name: string;
  readonly #address: string;
  #adding: Promise<unknown> = Promise.resolve();

  /** @param client an admin's client of another node @param address the host:port of the new member */
  constructor({ cluster }: Client, name: string, address: string) {
    this.#cluster = cluster;
    this.#name = name;
    this.#address = address;
  }

  /**
   * Returns the step that adds the member as a learner, which does not count for the quorum. The cluster promotes it once it has caught up.
   */
  addStep(): Required<SetupStep> {
    const add = async () => {
      const { members } = await this.#cluster.status();
      // An interrupted join may have left a learner.
      if (members.some(({ node_id, role }) => node_id === this.#name && role === 'learner')) {
        await this.#cluster.remove(this.#name);
      }
      await this.#cluster.add(this.#name, this.#address);
    };
    return { text: `Add ${this.#name} to the cluster, at ${this.#address}`, run: () => (this.#adding = add()) };
  }

  /**
   * Returns the step that checks that the cluster can connect to the new member. If only the new member can open connections, etcd works at
   * first, but fails later, when it must send a snapshot.
   */
  checkStep(): Required<SetupStep> {
    const check = async () => {
      const status = await this.#cluster.status();
      if (this.#memberIn(status)?.responds) return;
      throw new Error(
        `Node ${status.node_id} cannot reach this machine at ${this.#address}. Open TCP port ${portOf(this.#address)} here for the other nodes`,
      );
    };
    return { text: 'Check that the cluster reaches this node', run: () => repeat(check) };
  }

  /**
   * Removes the member, if it was added. If the member is one of two voters and is down, the cluster has no quorum and cannot remove it. In
   * that case, this method runs the member's etcd temporarily, without the service, to restore the quorum.
   *
   * @param revive stops the service, and returns the settings of its member
   */
  async withdraw(revive: () => Promise<MemberSettings | undefined>): Promise<void> {
    await Promise.allSettled([this.#adding]);
    let etcd: MemberProcess | undefined;
    const remove = async () => {
      const status = await this.#cluster.status();
      const member = this.#memberIn(status);
      if (!member) return;
      const voters = status.members.filter(({ role }) => role !== 'learner');
      const settings = !etcd && !member.responds && voters.length === 2 && voters.includes(member) && (await revive());
      if (settings) {
        etcd = new MemberProcess({ ...settings, fatal: () => undefined, log: () => undefined, clock: Date.now });
        await etcd.start();
      }
      await this.#cluster.remove(this.#name);
    };
    try {
      await repeat(remove);
    } finally {
      await etcd?.stop();
    }
  }

  #memberIn({ members }: ClusterStatus): ClusterStatus['members'][number] | undefined {
    return members.find(({ node_id, raft_addr }) => node_id === this.#name && raft_addr === this.#address);
  }
}

/** Repeats a call that may fail while the members elect a leader. */
function repeat(call: () => Promise<void>): Promise<void> {
  return retry(call, (error, attempt) => {
    const isFinal = attempt >= ATTEMPTS || (error instanceof ApiError && error.status === 401);
    return isFinal ? undefined : RETRY_MS;
  });
}
