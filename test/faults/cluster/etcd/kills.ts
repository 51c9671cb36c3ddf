import { setTimeout as sleep } from 'node:timers/promises';
import type { EtcdMember } from '../../../support/programs/etcd-member.ts';
import { type Fault, fired } from '../faults/fault.ts';
import { restart } from '../faults/restart.ts';
import { type EtcdCluster, PREFIX } from './cluster.ts';

/** The clients fill a segment of 8 KiB within seconds. */
const SEGMENT_MS = 60_000;
/** Longer than the difference between clocks that the nodes ignore. */
const POWER_CUT_MS = 20_000;

/** Resolves with its number as soon as a segment of the log begins. The old one is to be archived then. */
async function nextSegment(cluster: EtcdCluster, member: EtcdMember): Promise<number> {
  const end = new AbortController();
  const late = setTimeout(() => end.abort(new Error('the fault did not fire: no segment has ended')), SEGMENT_MS);
  const prefix = `${PREFIX}log/segment/`;
  try {
    return await new Promise((resolve, reject) => {
      const found = ({ key }: { key: string }) => resolve(Number(key.slice(prefix.length)));
      const ended = () => reject(new Error(`the watch at ${member.name} has ended`));
      cluster.gateway(member).watch(prefix, 0, found, end.signal).then(ended, reject);
    });
  } finally {
    clearTimeout(late);
    end.abort();
  }
}

export const KILLS: readonly Fault<EtcdCluster>[] = [
  {
    name: 'kill -9 of the leader',
    short: true,
    async strike({ cluster }) {
      const leader = await cluster.leader();
      await leader.kill('SIGKILL');
      const next = await cluster.otherLeader(leader);
      await leader.start();
      return fired(next !== leader, `${next.name} leads instead of ${leader.name}`);
    },
  },
  {
    name: 'kill -9 of the leader when a segment ends',
    short: true,
    async strike({ cluster }) {
      const leader = await cluster.leader();
      const number = await nextSegment(cluster, await cluster.follower());
      await leader.kill('SIGKILL');
      const next = await cluster.otherLeader(leader);
      await leader.start();
      return fired(next !== leader, `${next.name} leads instead of ${leader.name} from segment ${number} on`);
    },
  },
  {
    name: 'kill -9 of a follower',
    async strike({ cluster }) {
      const follower = await cluster.follower();
      return restart(follower, () => follower.start(), 2_000);
    },
  },
  {
    name: 'kill -9 of all members',
    short: true,
    async strike({ cluster: { members } }) {
      const before = members.map(({ pid }) => pid);
      await Promise.all(members.map((member) => member.kill('SIGKILL')));
      await Promise.all(members.map((member) => member.start()));
      const after = members.map(({ pid }) => pid);
      return fired(
        after.every((pid) => !before.includes(pid)),
        `processes ${before.join(' ')} are ${after.join(' ')} now`,
      );
    },
  },
  {
    name: 'power cut of all nodes and members, 20 s',
    async strike({ cluster }) {
      const { nodes, members } = cluster;
      await Promise.all([...nodes, ...members].map((each) => each.kill('SIGKILL')));
      await sleep(POWER_CUT_MS);
      await Promise.all(members.map((member) => member.start()));
      // No time has passed for etcd's leases, so the nodes find the clocks that they published before.
      const registered = await cluster.registered();
      await Promise.all(nodes.map((node) => node.startWithRetry()));
      return fired(registered.length === nodes.length, `still registered were ${registered.join(', ')}`);
    },
  },
];
