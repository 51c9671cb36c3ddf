// Plans `ippool setup server --cluster`, which turns the single server into the first node of a cluster.
import { randomInt } from 'node:crypto';
import { existsSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { moveAside } from '../../../../server/wiring/offline.ts';
import { nodeIdOf } from '../../../../config/cluster-file.ts';
import { flagError, type Input } from '../../../parse/input.ts';
import type { Programs } from '../../programs.ts';
import { hasJournal } from '../../service-data.ts';
import { planOf, setupRefusal, type SetupStep, type StepPlan } from '../../steps.ts';
import { readAgent } from '../local-agent.ts';
import { giveEntryToService } from '../ownership.ts';
import type { Goal } from '../plan.ts';
import { requireEtcd } from './etcd.ts';
import { copyToMember } from './move.ts';
import {
  clusterAdvice,
  clusterFileSteps,
  isNode,
  NODE_VARIABLES,
  peerAdvice,
  readNode,
  requireClusterable,
  retirementSteps,
  setNode,
  timedName,
} from './node.ts';
import { givenPeerAddress, peerAddressOf } from './peer-address.ts';

/** Returns the steps that follow the setup of a single server. Call it before that setup, so that a refusal changes nothing. */
export async function planFirstNode(goal: Goal, input: Input, programs: Programs): Promise<StepPlan> {
  const { settings, config } = goal;
  requireClusterable(settings);
  const former = readNode();
  if (former && isNode()) {
    if ((givenPeerAddress(input) ?? former.raft_addr) !== former.raft_addr) {
      throw flagError('peer-address', `cannot change from ${former.raft_addr}: undo the setup of this node first`);
    }
    return planOf(journalSteps(former.data_dir));
  }
  if (former && !hasJournal(former.data_dir)) {
    throw setupRefusal(
      'This machine has not finished joining or leaving a cluster. First run: ippool setup server --undo',
    );
  }

  const etcd = await requireEtcd(settings, programs);
  const name = [readAgent()?.host, hostname()].find((each) => each && nodeIdOf(each) !== undefined) ?? '1';
  const address = await peerAddressOf(input, programs);
  const clusterId = former?.cluster_id ?? randomInt(1, 2 ** 31);
  const steps = [
    ...(former ? retirementSteps(former, false) : []),
    ...clusterFileSteps({ name, address, clusterId, members: {} }, config.data),
    conversionStep(goal, name),
    journalStep(config.data),
  ];
  const alone = 'The site survives the loss of a node once it has three. Two nodes stop if either of them fails.';
  return { steps, notes: [...(await peerAdvice(address, programs)), clusterAdvice(), alone, ...etcd.notes] };
}

/** If anything fails before the node has started, the single server starts again with its journal. */
function conversionStep({ settings, variables, config: { data } }: Goal, name: string): SetupStep {
  const { unit } = settings;
  const run = async () => {
    const folder = join(data, 'etcd');
    if (existsSync(folder)) throw new Error(`${folder} has the data of another etcd member. Move that folder away`);
    await unit.pauseStep().run();
    try {
      await copyToMember(settings.configWith({ ...variables, ...NODE_VARIABLES }), data);
      setNode(true);
      await unit.launchStep('Start').run();
    } catch (error) {
      setNode(false);
      rmSync(folder, { recursive: true, force: true });
      // Ignore a failure of this start, so that the original error is reported.
      await Promise.allSettled([unit.launchStep('Start').run()]);
      throw error;
    }
  };
  return { text: `Copy the data and its history into etcd, and restart ${unit.name} as the node ${name}`, run };
}

/** Returns the step that moves a node's outdated journal aside, if it still has one. */
export function journalSteps(data: string): SetupStep[] {
  return hasJournal(data) ? [journalStep(data)] : [];
}

function journalStep(data: string): SetupStep {
  const name = timedName('before-cluster');
  const run = async () => {
    await moveAside(data, name);
    giveEntryToService(data, name);
  };
  return { text: `Move the old journal to ${join(data, name)}`, run };
}
