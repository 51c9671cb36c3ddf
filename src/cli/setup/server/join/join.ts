/*
 * This folder makes a machine a further node of a cluster. On a node, invite.ts makes the secret. On the new machine, `joinCluster` checks
 * the cluster (checks.ts) and this machine (former-service.ts), exchanges the secret for the CA's key and an admin token (`Invitation`),
 * and starts the node. If that fails, `Admission` removes the member again. The ordinary setup of a server then does the rest.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readMachine } from '../../../../features/hypervisors/agent/machine.ts';
import type { ClusterStatus } from '../../../../client/client.ts';
import { BACKUP_FOLDER } from '../../../backup/series.ts';
import type { Context } from '../../../command.ts';
import { agentUnit } from '../../agent.ts';
import { SETTINGS_FOLDER, writeSetupFile } from '../../files.ts';
import { JOIN_KEY_PATH } from '../../join/flags.ts';
import { SERVICE_ENV_FILE } from '../../local-service.ts';
import type { Programs } from '../../programs.ts';
import type { SetupProgress } from '../../progress.ts';
import { planOf, runSteps, type SetupStep, type StepPlan } from '../../steps.ts';
import { ADMIN_TOKEN_PATH, savedSecretIn } from '../admin.ts';
import { requireEtcd } from '../node/etcd.ts';
import { planJoinedNode } from '../node/joined.ts';
import { isNode, peerAdvice, readNode, requireClusterable } from '../node/node.ts';
import { givenPeerAddress, peerAddressOf } from '../node/peer-address.ts';
import { isNodeReady, readyStep } from '../node/ready.ts';
import { giveToService } from '../ownership.ts';
import { type Goal, goalOf } from '../plan.ts';
import { ServiceSettings } from '../settings.ts';
import { Admission } from './admission.ts';
import { compareEtcd, membersToJoin, reachMembers } from './checks.ts';
import { nodeSecretIn } from './flags.ts';
import { clearingSteps, deleteJoinedData, requireNoServiceInUse } from './former-service.ts';
import { Invitation } from './invitation.ts';
import { runOrUndo } from './run-or-undo.ts';

const SEALED_PATH = join(SETTINGS_FOLDER, 'join.sealed');

/**
 * Runs the steps of `--join` until this machine is a running node.
 *
 * @returns the notes that should come last, or undefined after a dry run, which cannot plan the rest of the setup
 * @throws PoolError, ApiError, Unreachable
 */
export async function joinCluster(
  { input }: Context,
  programs: Programs,
  progress: SetupProgress,
): Promise<string[] | undefined> {
  const secret = nodeSecretIn(input);
  givenPeerAddress(input); // refuses a wrong address before anything has changed
  const goal = await goalOf(input, programs);
  requireClusterable(goal.settings);
  const etcd = await requireEtcd(goal.settings, programs);
  const thisMachine = { machine: readMachine(), keyPath: JOIN_KEY_PATH, sealedPath: SEALED_PATH };
  const invitation = await Invitation.open(secret, thisMachine);
  const { name } = invitation;
  const status = await invitation.status();
  if (invitation.isClaimed && isVoter(name, status)) {
    await progress.run(await planRepetition(invitation, goal, programs));
    if (!input.on('dry-run')) invitation.removeSealedKey();
    return sizeNotes(status.members.length);
  }

  await requireNoServiceInUse(goal, status, invitation.ca);
  const others = membersToJoin(status, name);
  progress.note([...etcd.notes, ...compareEtcd(etcd.version, others)]);
  const local = await reachMembers(others);
  const notes = sizeNotes(others.length + 1);
  const finishDryRun = async (text: string) => {
    await progress.run({ steps: [{ text }], notes });
    return undefined;
  };
  await progress.run(planOf(await clearingSteps(goal, invitation.server, programs)));
  // A dry run must end here if the service is still running, because it holds the ports that the next steps would check.
  if (await goal.settings.unit.isActive()) return finishDryRun(`Join the cluster as ${name}`);

  const address = await peerAddressOf(input, programs, local);
  const members = Object.fromEntries(others.map(({ node_id, raft_addr }) => [node_id, raft_addr]));
  const node = { name, address, clusterId: Number(status.cluster_id), members };
  const plan = async (key: string, admission: Admission) => {
    const joining = { ...node, authority: { key, certificate: invitation.ca }, admission: [admission.addStep()] };
    const { steps } = await planJoinedNode(await goalOf(input, programs), joining, programs);
    return [...tokenSteps(invitation), ...steps, admission.checkStep()];
  };
  // Plan once before the claim, without the CA's key, so that an error in the plan is found before the secret is used up.
  const preview = await plan('', new Admission(invitation.client, name, address));
  await progress.run({ steps: invitation.claimSteps(), notes: await adviceFor(address, programs) });
  if (input.on('dry-run')) {
    await progress.run(planOf(preview));
    return finishDryRun(`Log root in, and set up nightly backups in ${BACKUP_FOLDER}`);
  }

  const admission = new Admission(invitation.client, name, address);
  const steps = await plan(invitation.authorityKey(), admission);
  await runOrUndo(steps, progress, () => leave(admission, invitation, goal, programs));
  invitation.removeSealedKey();
  // Restart the agent, because it learns the new node's URL when it starts.
  const agent = agentUnit(programs);
  if (await agent.isActive()) await progress.run(planOf([agent.launchStep('Restart')]));
  return notes;
}

/** Whether this machine's etcd member is a voting member of the cluster. */
function isVoter(name: string, { members }: ClusterStatus): boolean {
  const address = isNode() ? readNode()?.raft_addr : undefined;
  return members.some(
    ({ node_id, raft_addr, role }) => node_id === name && raft_addr === address && role !== 'learner',
  );
}

async function planRepetition(
  invitation: Invitation,
  { settings, endpoint }: Goal,
  programs: Programs,
): Promise<StepPlan> {
  const ready = (await isNodeReady(endpoint)) ? [] : [readyStep(endpoint, programs)];
  return planOf([...tokenSteps(invitation), ...(await settings.unit.startSteps(false)), ...ready]);
}

function tokenSteps({ name, adminSecret }: Invitation): SetupStep[] {
  if (savedSecretIn(ADMIN_TOKEN_PATH) === adminSecret) return [];
  const run = () => writeSetupFile(ADMIN_TOKEN_PATH, `${adminSecret}\n`, 0o600);
  return [{ text: `Save the token node:${name} in ${ADMIN_TOKEN_PATH}`, run }];
}

/** Takes a failed node out of the cluster. If that fails, its data stays in place, because the cluster may need its vote. */
async function leave(
  admission: Admission,
  { name, server }: Invitation,
  goal: Goal,
  programs: Programs,
): Promise<void> {
  const revive = async () => {
    await goal.settings.unit.pauseStep().run();
    return new ServiceSettings(programs).users.member;
  };
  try {
    await admission.withdraw(revive);
  } catch (error) {
    const remedy = `Run systemctl start ippool here, or this on another node: ippool cluster remove-node ${name}`;
    throw new Error(`The cluster may still list this node (${(error as Error).message}). ${remedy}`, { cause: error });
  } finally {
    if (isNode() && existsSync(goal.config.data)) giveToService(goal.config.data);
  }
  // Print nothing, because the terminal may be gone.
  const runQuietly = (steps: readonly SetupStep[]) => runSteps(steps, () => Promise.resolve());
  await runQuietly(await goal.settings.unit.stopSteps());
  deleteJoinedData(goal.config);
  await runQuietly([
    ...(await clearingSteps(goal, server, programs)),
    ...goal.settings.writeSteps({}, 'Close the service'),
  ]);
}

async function adviceFor(address: string, programs: Programs): Promise<string[]> {
  return [
    ...(await peerAdvice(address, programs)),
    `Each node reads its own ${SERVICE_ENV_FILE}. Copy the settings that you have added on the other nodes, such as those for sign-in or DNS.`,
  ];
}

function sizeNotes(nodes: number): string[] {
  const text =
    'A cluster of two nodes stops if either of them fails, so it is less reliable than a single server. Add a third node now; any small machine will do.';
  return nodes === 2 ? [text] : [];
}
