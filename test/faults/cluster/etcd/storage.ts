import { setTimeout as sleep } from 'node:timers/promises';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../../support/until.ts';
import { type Fault, fired } from '../faults/fault.ts';
import { exitCodesOf, makeDoomedChanges, restartExited } from '../faults/lost-changes.ts';
import type { EtcdCluster } from './cluster.ts';

/** After 8 s without a response, a node gives up its connection. */
const CUT_MS = 10_000;
/** Generous, for a busy machine. */
const PATIENCE_MS = 30_000;
const MIB = 2 ** 20;
/** Keys that fill the quota and are not ippool's. */
const JUNK = 'junk/';

export const STORAGE: readonly Fault<EtcdCluster>[] = [
  {
    name: 'compaction while a node sleeps',
    short: true,
    async strike({ cluster }) {
      // One node is suspended meanwhile: compaction removes revisions that it has not seen.
      const [node] = cluster.nodes;
      await node!.kill('SIGSTOP');
      const first = await compact(cluster);
      let last = first;
      try {
        for (let i = 0; i < 5; i++) {
          await sleep(500);
          last = await compact(cluster);
        }
        // The clients soon all wait for the suspended node, so the next write may take a while.
        await until('another node has written', async () => (last = await compact(cluster)) > first);
      } finally {
        await node!.kill('SIGCONT');
      }
      return `from revision ${first} to ${last}, ${node!.name} asleep`;
    },
  },
  {
    name: 'compaction while a node is cut off',
    async strike({ cluster }) {
      const node = cluster.nodes[2]!;
      for (const member of cluster.members) node.machine.cut(cluster.machineOf(member));
      await sleep(CUT_MS);
      const revision = await compact(cluster);
      node.machine.mend();
      // The watch cannot go on where it ended.
      const hasCaughtUp = () => node.output.includes('the log was compacted: caught up');
      const caughtUp = await until(hasCaughtUp, { limitMs: PATIENCE_MS }).catch(() => false);
      return fired(caughtUp, `up to revision ${revision}, ${node.name} has read what the watch could not deliver`);
    },
  },
  {
    name: 'older copy of etcd restored',
    // What was acknowledged after the copy is lost, as with every backup.
    isQuiet: true,
    async strike({ cluster: { members, nodes }, caller }) {
      const copy = mkdtempSync(join(tmpdir(), 'copy-'));
      await Promise.all(members.map((member) => member.stop()));
      for (const { name, folder } of members) cpSync(folder, join(copy, name), { recursive: true });
      await Promise.all(members.map((member) => member.start()));
      await makeDoomedChanges(caller, nodes);

      await Promise.all(members.map((member) => member.kill('SIGKILL')));
      for (const { name, folder } of members) {
        rmSync(folder, { recursive: true });
        cpSync(join(copy, name), folder, { recursive: true });
      }
      const ended = exitCodesOf(nodes);
      await Promise.all(members.map((member) => member.start()));
      return restartExited(nodes, await ended);
    },
  },
  {
    name: 'quota full and recovered',
    async strike({ cluster }) {
      const etcd = cluster.gateway(await cluster.leader());
      const raised = await fill(cluster);
      await sleep(2_000);
      await etcd.removeAll(JUNK);
      await compact(cluster);
      for (const member of cluster.members) await cluster.gateway(member).defragment();
      await etcd.disarm();
      const left = await etcd.alarms();
      return fired(raised === 'NOSPACE' && left.length === 0, `alarm ${raised ?? 'none'}, then ${left.length} left`);
    },
  },
];

async function compact(cluster: EtcdCluster): Promise<number> {
  const etcd = cluster.gateway(await cluster.leader());
  const revision = Number((await etcd.status()).revision);
  await etcd.compact(revision).catch((error: unknown) => {
    // On a busy machine, nothing may have been written since the last compaction.
    if (!String(error).includes('has been compacted')) throw error;
  });
  return revision;
}

/** Puts until etcd refuses. Returns its alarm. */
async function fill(cluster: EtcdCluster): Promise<string | undefined> {
  const etcd = cluster.gateway(await cluster.leader());
  const value = 'x'.repeat(MIB);
  for (let i = 0; i < 200; i++) {
    const [raised] = await etcd.alarms();
    if (raised) return raised.alarm;
    await etcd.change([{ put: [`${JUNK}${i}`, value] }]).catch(() => sleep(100));
  }
  return undefined;
}
