import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Fault, fired } from '../faults/fault.ts';
import { exitCodesOf, makeDoomedChanges, restartExited } from '../faults/lost-changes.ts';
import type { Node } from '../node.ts';
import type { PostgresCluster } from './cluster.ts';

const LOAD_MS = 1_500;

export const FAILOVER: readonly Fault<PostgresCluster>[] = [
  {
    name: 'failover to a synchronous standby',
    short: true,
    async strike({ cluster }) {
      const { machine } = cluster;
      const standby = await cluster.standby(true);
      await sleep(LOAD_MS);
      await cluster.failOver(standby);
      return fired(machine !== cluster.machine, `the server is at ${cluster.machine.host} instead of ${machine.host}`);
    },
  },
  {
    name: 'failover to an asynchronous standby that lags',
    // What it lacks is lost. Every node must notice that, also one that was away until the others had made as many changes.
    isQuiet: true,
    async strike({ cluster, caller }) {
      const [first, second, away] = cluster.nodes as [Node, Node, Node];
      const { machine } = cluster;
      const standby = await cluster.standby();
      machine.cut(cluster.servers.find((server) => server !== machine)!);
      await makeDoomedChanges(caller, cluster.nodes);
      await away.kill('SIGSTOP');
      const ended = exitCodesOf([first, second]);
      await cluster.failOver(standby);
      machine.mend();
      const said = await restartExited([first, second], await ended);
      for (let i = 0; i < 5; i++) await makeDoomedChanges(caller, [first, second]);
      await away.kill('SIGCONT');
      return `${said}; later, ${await restartExited([away], await exitCodesOf([away]))}`;
    },
  },
  {
    name: 'older copy of the database restored',
    isQuiet: true,
    async strike({ cluster: { primary, nodes }, caller }) {
      const copy = join(primary.folder, 'copy');
      const data = join(primary.folder, 'data');
      await primary.kill('SIGINT');
      execFileSync('cp', ['-a', data, copy]);
      await primary.resume();
      await makeDoomedChanges(caller, nodes);
      await primary.kill('SIGKILL');
      rmSync(data, { recursive: true });
      execFileSync('mv', [copy, data]);
      const ended = exitCodesOf(nodes);
      await primary.resume();
      return restartExited(nodes, await ended);
    },
  },
];
