import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../../support/until.ts';
import { type Fault, fired } from './fault.ts';
import { apart, CUT_MS } from './partition.ts';
import { pause } from './pause.ts';
import { restart } from './restart.ts';

/** The others forget a node that has been silent for 15 s. */
const LONG_PAUSE_MS = 20_000;

/** What can happen to a node, whatever it shares with the others. */
export const NODES: readonly Fault[] = [
  {
    name: 'kill -9 of a node',
    short: true,
    async strike({ cluster: { nodes } }) {
      const node = nodes[1]!;
      return restart(node, () => node.startWithRetry());
    },
  },
  {
    name: 'kill -9 of all nodes, 5 s',
    short: true,
    async strike({ cluster: { nodes } }) {
      const restarts = nodes.map((node) => restart(node, () => node.startWithRetry(), 5_000));
      return (await Promise.all(restarts)).join(', ');
    },
  },
  {
    name: 'SIGSTOP of a node, 5 s',
    async strike({ cluster: { nodes } }) {
      const state = await pause(nodes[2]!);
      return fired(state === 'T', `state ${state}`);
    },
  },
  {
    name: 'SIGSTOP of a node, 20 s',
    async strike({ cluster }) {
      const node = cluster.nodes[2]!;
      let registered: string[] = [];
      const look = async () => {
        registered = await cluster.registered();
      };
      const state = await pause(node, look, LONG_PAUSE_MS);
      const isGone = registered.length > 0 && !registered.includes(node.name);
      return fired(state === 'T' && isGone, `state ${state}, registered are ${registered.join(', ')}`);
    },
  },
  {
    name: 'node cut off from the database',
    short: true,
    async strike({ cluster, load }) {
      const { machine } = cluster.nodes[2]!;
      load.resetTally();
      const refusals = () => load.tally.get('store_unavailable') ?? 0;
      // The node must refuse while it is still cut off. How soon it does is tested in features/cluster/log/cut-off.extended.test.ts.
      const dropped = await apart(machine, cluster.servers, async () => {
        await sleep(CUT_MS);
        await until('the node refuses a request', () => refusals() !== 0);
      });
      return fired(dropped > 0, `${dropped} packets lost, ${refusals()} times 503`);
    },
  },
];
