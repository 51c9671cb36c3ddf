import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually, until } from '../../../support/until.ts';
import { HookCallers } from '../../hook-callers.ts';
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
    name: 'SIGSTOP of a node while hooks restart VMs',
    short: true,
    async strike({ cluster: { nodes } }) {
      const healthy = nodes[0]!;
      const hung = nodes[2]!;
      await eventually(() => addHooksNetwork(hung.url));
      const hooks = new HookCallers('hooks');

      try {
        await hooks.start(hung.url);
        const restartVms = async () => {
          await hooks.stop(hung.url, hung.url, healthy.url);
          await hooks.start(healthy.url);
        };
        const state = await pause(hung, restartVms, 0);

        await hooks.settle(hung.url);
        await hooks.check(healthy.url);
        return fired(state === 'T' && hooks.timeouts > 0, `state ${state}, ${hooks.timeouts} timeouts`);
      } finally {
        hooks.close();
      }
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

/** Adds a network in which a VM gets its previous address again, so that `ip=` does not stop a late release. */
async function addHooksNetwork(url: string): Promise<void> {
  const body = JSON.stringify({ name: 'hooks', cidr: '10.77.0.0/24', sticky_seconds: 600 });
  const response = await fetch(`${url}/api/v1/networks`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body,
  });
  assert.ok(response.ok || response.status === 409, await response.text());
}
