import { EtcdGateway } from '../../../support/programs/etcd-gateway.ts';
import type { EtcdMember } from '../../../support/programs/etcd-member.ts';
import { type Etcd, startEtcd } from '../../../support/programs/etcd.ts';
import { until } from '../../../support/until.ts';
import type { Cluster } from '../cluster.ts';
import { type Delay, delays } from '../delay.ts';
import { HERE, type Machine, machines } from '../network.ts';
import { Node } from '../node.ts';
import type { ProgramOf } from '../service.ts';

/** Where the nodes keep their documents. */
export const PREFIX = '/ippool/v1/';
/** Small, so that it can be filled quickly. */
const QUOTA_BYTES = 32 * 2 ** 20;

/** Three members and three nodes, each on its own machine. */
export class EtcdCluster implements Cluster {
  readonly nodes: readonly Node[];
  readonly etcd: Etcd;
  readonly delays: readonly Delay[];
  readonly #machines: readonly Machine[];

  private constructor(etcd: Etcd, nodes: readonly Node[], delayed: readonly Delay[], all: readonly Machine[]) {
    this.etcd = etcd;
    this.nodes = nodes;
    this.delays = delayed;
    this.#machines = all;
  }

  static async start(program: ProgramOf): Promise<EtcdCluster> {
    const all = machines(6);
    const etcd = await startEtcd({
      members: 3,
      places: all.slice(0, 3),
      flags: [`--quota-backend-bytes=${QUOTA_BYTES}`, '--heartbeat-interval=100', '--election-timeout=1000'],
    });
    const delayed = await delays(HERE.host, etcd.endpoints);
    const nodes = all.slice(3).map((machine, i) => {
      const endpoints = i === 0 ? delayed.map(({ url }) => url) : etcd.endpoints;
      return new Node(`n${i + 1}`, machine, program(['--etcd', endpoints.join()], `n${i + 1}`));
    });
    await Promise.all(nodes.map((node) => node.start()));
    return new EtcdCluster(etcd, nodes, delayed, all);
  }

  get members(): readonly EtcdMember[] {
    return this.etcd.members;
  }

  get servers(): readonly Machine[] {
    return this.members.map((member) => this.machineOf(member));
  }

  async registered(): Promise<string[]> {
    const { entries } = await this.gateway(await this.leader()).range(`${PREFIX}node/`);
    return entries.map(({ key }) => key.slice(`${PREFIX}node/`.length));
  }

  machineOf(member: EtcdMember): Machine {
    return this.#machines.find(({ host }) => host === member.host)!;
  }

  gateway(member: EtcdMember): EtcdGateway {
    return new EtcdGateway(member.url);
  }

  /** The leader according to the majority: a leader that was cut off may believe for a while that it still leads. */
  leader(): Promise<EtcdMember> {
    return until('a majority follows one leader', async () => {
      const said = await Promise.all(
        this.members.map((member) =>
          this.gateway(member)
            .status()
            .catch(() => undefined),
        ),
      );
      const leads = said.findIndex(
        (one) => one !== undefined && said.filter((other) => other?.leader === one.memberId).length >= 2,
      );
      return this.members[leads];
    });
  }

  async follower(): Promise<EtcdMember> {
    const leader = await this.leader();
    return this.members.find((member) => member !== leader)!;
  }

  /** Resolves with the new leader when a majority follows a member other than this one. */
  otherLeader(than: EtcdMember): Promise<EtcdMember> {
    return until(`${than.name} no longer leads`, async () => {
      const leader = await this.leader();
      return leader !== than && leader;
    });
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill('SIGKILL')));
    for (const delay of this.delays) delay.close();
    await this.etcd.stop();
  }
}
