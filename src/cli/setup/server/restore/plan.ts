/*
 * This folder implements `ippool setup server --restore`. `planRecovery` checks the user's backup and secrets (backup.ts, secrets.ts),
 * prefers a node's newer data (node-data.ts), and makes sure that the old service is gone (old-service.ts). Its steps stop any service on
 * this machine, and put the files of a single server in place. The ordinary setup then starts that server, and next-steps.ts says what to
 * do about the other hosts.
 */

import { readdirSync, rmSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { forgetNodes } from '../../../../features/hypervisors/agent/nodes.ts';
import { DEFAULT_SETTINGS_FILE } from '../../../../features/hypervisors/agent/settings.ts';
import { RETIRE_COMMAND } from '../../../../api/values/succession.ts';
import { offline } from '../../../../server/wiring/offline.ts';
import { clusterBackend } from '../../../../config/cluster-backend.ts';
import { disarm, restoreFolder } from '../../../../server/migration/restore.ts';
import { keepRevocations } from '../../../../server/migration/revocations.ts';
import { readSuccession } from '../../../../server/succession/file.ts';
import { makeSuccessor } from '../../../../server/succession/recover.ts';
import type { Context } from '../../../command.ts';
import { Input } from '../../../parse/input.ts';
import { jsonText, readTextIfExists, writeSetupFile } from '../../files.ts';
import { listenerOn } from '../../listener.ts';
import { SERVICE_ENV_FILE } from '../../local-service.ts';
import type { Programs } from '../../programs.ts';
import { readRecord, recordSteps } from '../../record.ts';
import { hasJournal } from '../../service-data.ts';
import { setupRefusal, type SetupStep, type StepPlan } from '../../steps.ts';
import { requireRunnable } from '../../unit-program.ts';
import { agentOfLocalService, readAgent } from '../local-agent.ts';
import { isNode, readNode, retireNodeSteps, timedName } from '../node/node.ts';
import { giveToService } from '../ownership.ts';
import { type Goal, goalOf } from '../plan.ts';
import { ServiceSettings } from '../settings.ts';
import { trialOn } from '../trial.ts';
import { findAuthority } from './authority.ts';
import { type Backup, describeContent, openBackup, readRecoveryFile, timeWithAge, withLaterEvents } from './backup.ts';
import { backupAsSource, chooseSource, type RecoverySource } from './node-data.ts';
import { knownUrls, remoteUrls, requireOldServiceGone } from './old-service.ts';
import { type Secrets, secretsOf, secretSteps } from './secrets.ts';
import type { RecoverySituation } from './situation.ts';

/**
 * The name of a file in the data folder that holds the creation time of the restored backup. It keeps a repeated command from restoring
 * that backup again over newer data.
 */
const MARK = 'restored-backup';

export interface RecoveryPlan extends StepPlan {
  /** The flags for the rest of the setup. They include the port of the old service. */
  readonly input: Input;
  readonly backup: Backup;
  /** The URLs at which the hosts reached the old service. */
  readonly formerUrls: readonly string[];
}

/** @throws PoolError before anything has changed */
export async function planRecovery(named: string, context: Context, programs: Programs): Promise<RecoveryPlan> {
  const given = await openBackup(named);
  const agent = readAgent();
  const input = withFormerPort(context.input, knownUrls(given, agent), programs);
  const goal = await goalOf(input, programs);
  const backend = isNode() ? undefined : clusterBackend(goal.config);
  if (backend) {
    throw setupRefusal(
      `The service keeps its data in ${backend.place}. Restore that with ippool restore, or remove the setting from ${SERVICE_ENV_FILE} to recover a single server`,
    );
  }

  const source = await sourceOf(given, goal, programs);
  const { chosen: backup, machines } = source;
  const formerUrls = knownUrls(backup, agent);
  const found = { backup, machines, goal, agent, context, programs };
  const recovery = { input, backup, formerUrls };
  if (await isRestored(backup, goal)) {
    // An earlier run has restored the backup. If the restored service is stopped, check again that the old service has not come back.
    if (!(await goal.settings.unit.isActive())) await requireOldServiceGone(found, undefined, formerUrls);
    if (backup.head.created !== restoredTimeOf(goal.config.data)) {
      context.out.warn(
        `${basename(backup.file)} was not restored, because it was made after this service was recovered. To replace the service's data with the backup, see "Restore under systemd" in docs/operate/backup.md`,
      );
    }
    return { ...recovery, steps: await handoverSteps(found, 'resumed'), notes: [] };
  }

  // A node's own data already has its revocations.
  const revocations = source.isPreview
    ? { later: [], notes: [] }
    : await keepRevocations(backup, source.replaced ?? goal.config.data);
  const situation = { ...found, backup: withLaterEvents(backup, revocations.later) };
  const secrets = await secretsOf(situation);
  const asked = await requireOldServiceGone(situation, secrets.authority, formerUrls);
  await requireStartable(situation);
  const { steps, notes } = await planRestore(
    situation,
    source,
    secrets,
    await remoteUrls(formerUrls, goal.config.port),
  );
  return {
    ...recovery,
    steps: [...steps, ...(await handoverSteps(situation, 'new'))],
    notes: [...notes, ...revocations.notes.map((note) => `Tokens: ${note}.`), ...warningsOf(situation, secrets, asked)],
  };
}

async function sourceOf(backup: Backup, goal: Goal, programs: Programs): Promise<RecoverySource> {
  if (await isRestored(backup, goal)) return backupAsSource(backup);
  const { config, settings } = goal;
  const authority = config.autoTls && (await findAuthority(backup.folder, undefined, programs));
  const { IPPOOL_ETCD_BINARY: binary = 'etcd' } = settings.environmentWith({});
  return chooseSource(backup, authority?.certificate, { config, binary });
}

/**
 * Makes the new service use the old service's port, unless the user has chosen a port. If the old service returns, it looks for its
 * successor only on that port; see server/succession/file.ts.
 */
function withFormerPort(input: Input, [url]: readonly string[], programs: Programs): Input {
  const port = url === undefined ? 0 : Number(new URL(url).port);
  const chosen = input.flags.port ?? new ServiceSettings(programs).environmentWith({}).IPPOOL_PORT;
  // Do not reuse a port below 1024. It must have been a proxy's, because the service cannot listen on such a port.
  if (chosen !== undefined || readRecord().server || port < 1024) return input;
  return new Input({ ...input.flags, port: String(port) }, input.operands);
}

/** Returns the creation time of the backup that an earlier run has restored to a data folder. */
function restoredTimeOf(data: string): string | undefined {
  return readTextIfExists(join(data, MARK))?.trim();
}

/** Whether an earlier run has restored this backup, and its data is still in use. */
async function isRestored(backup: Backup, { config, settings }: Goal): Promise<boolean> {
  const restored = restoredTimeOf(config.data);
  const { own, successor } = readSuccession(config.data);
  if (restored === undefined || !own || successor || readNode()) return false;
  const { created } = backup.head;
  // While the service runs, a backup made after the recovery also counts as restored. The recovered service may write its own backups to
  // the same folder, and a repeated command then picks the newest of those.
  if (await settings.unit.isActive()) return created === restored || Date.parse(created) >= own.recovered_at;
  return (
    created === restored &&
    offline.look(config.data).then(
      () => true,
      () => false,
    )
  );
}

/** Checks in advance that the service can start, so that these checks cannot fail after the data has been replaced. */
async function requireStartable({ goal: { config, settings }, programs }: RecoverySituation): Promise<void> {
  await requireRunnable(settings.unit, programs);
  const isOwnPort = config.port === settings.users.port && (await settings.unit.shouldRun());
  if (isOwnPort) return;

  const trial = await trialOn(config.port, programs);
  if (trial !== undefined) {
    throw setupRefusal(`${trial}. If its data has changed, back it up again. Then stop it, and repeat this command`);
  }

  const listener = await listenerOn(config.port, programs);
  if (listener) {
    throw setupRefusal(
      `Port ${config.port} belongs to ${listener.name} (process ${listener.pid}). Stop it, or choose another port with --port`,
    );
  }
}

async function planRestore(
  situation: RecoverySituation,
  source: RecoverySource,
  secrets: Secrets,
  urls: readonly string[],
): Promise<StepPlan> {
  const { backup, goal } = situation;
  const { data } = goal.config;
  const { unit } = goal.settings;
  const keepIn = timedName('before-restore');
  const retirement = retireNodeSteps();
  const stop = retirement.length > 0 || (await unit.shouldRun()) ? [unit.pauseStep()] : [];

  let restored = backup;
  const restore = async () => {
    const now = Date.now();
    rmSync(join(data, MARK), { force: true });
    if (source.isPreview) restored = await readRecoveryFile(backup.file, backup.folder);
    disarm(restored, now);
    await restoreFolder(restored, data, now, keepIn);
  };
  const succeed = async () => {
    const { reducers, head } = restored;
    await makeSuccessor(data, { reducers, created: Date.parse(head.created), urls, now: Date.now() });
    writeSetupFile(join(data, MARK), `${head.created}\n`);
    giveToService(data);
  };

  return {
    steps: [
      ...stop,
      ...source.steps,
      ...retirement,
      { text: `Restore ${basename(backup.file)}, with ${describeContent(backup)}, to ${data}`, run: restore },
      ...secretSteps(situation, secrets, join(data, keepIn)),
      { text: 'Mark the service as the successor of the old one', run: succeed },
    ],
    notes: [
      ...source.notes,
      ...(hasJournal(data) ? [journalNote(data, keepIn, backup)] : []),
      ...(retirement.length > 0
        ? ['The service is a single server now. To build a new cluster, run: ippool setup server --cluster']
        : []),
    ],
  };
}

/** Uses the time of the journal's files, because their content may be damaged. */
function journalNote(data: string, keepIn: string, { asOf }: Backup): string {
  const journals = readdirSync(data).filter((name) => name.startsWith('journal-'));
  const written = Math.max(...journals.map((name) => statSync(join(data, name)).mtimeMs));
  const kept = `The former data of this machine is kept in ${join(data, keepIn)}.`;
  if (written <= asOf) return kept;
  return `${kept} Its journal is newer than the backup, but is not restored. It was last written at ${timeWithAge(written)}.`;
}

/**
 * Returns the steps that prepare for the ordinary setup: they record that this machine runs the server, and point the local agent at it.
 * The ordinary setup then restarts the agent.
 */
async function handoverSteps(
  { goal: { config, endpoint, names }, agent }: RecoverySituation,
  run: 'new' | 'resumed',
): Promise<SetupStep[]> {
  const record = readRecord();
  const server = { url: endpoint.url, names, has_timer: record.server?.has_timer === true };
  const steps = record.server ? [] : recordSteps({ ...record, server }, 'the server');
  // A resumed recovery skips an agent that already uses this machine's service. A new recovery resets that agent too, because it may have
  // learned the URLs of other nodes or of a successor.
  if (!agent || (run === 'resumed' && (await agentOfLocalService(config.port)))) return steps;
  const point = () => {
    forgetNodes(agent);
    writeSetupFile(DEFAULT_SETTINGS_FILE, jsonText({ ...agent, server: endpoint.url }));
  };
  return [...steps, { text: `Set the server ${endpoint.url} in ${DEFAULT_SETTINGS_FILE}`, run: point }];
}

function warningsOf({ backup, agent }: RecoverySituation, { authority }: Secrets, asked: readonly string[]): string[] {
  const isKnownMachine = agent !== undefined || readRecord().server !== undefined;
  const isFound = authority !== undefined && isKnownMachine;
  return [
    ...(asked.length === 0 && !isKnownMachine
      ? ['The backup has no address of the old service, so setup could not check that it is off.']
      : []),
    ...(isFound
      ? []
      : [
          `The old service cannot find this one, so it must stay off. If it ran on another machine, run this there before that machine reconnects: ${RETIRE_COMMAND}`,
        ]),
    `Any addresses that were allocated after ${timeWithAge(backup.asOf)} are free again, except those that an agent registers. See docs/operate/recovery.md.`,
  ];
}
