/*
 * A node's own data is usually newer than its last backup. The plan reads a copy of that data while the node may still run, so a refusal or
 * a dry run stops nothing. The steps read the data again once the node has stopped, and save it as a backup.
 */

import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { withLoneMember, withMemberPreview } from '../../../../server/wiring/offline.ts';
import type { Config } from '../../../../config/config.ts';
import { PoolError } from '../../../../base/errors.ts';
import { latestChangeIn } from '../../../../server/migration/restore.ts';
import { accessInCopy, type ReplacedAccess } from '../../../../server/migration/revocations.ts';
import { certificatesIn } from '../../../../base/process/certificates.ts';
import { shellWord } from '../../../../base/shell-quote.ts';
import { readSuccession } from '../../../../server/succession/file.ts';
import { writeBackup } from '../../../backup/write.ts';
import { setupRefusal, type SetupStep, type StepPlan } from '../../steps.ts';
import { autoCaOf } from '../endpoint.ts';
import { backUpMember } from '../node/move.ts';
import { timedName } from '../node/node.ts';
import { type Backup, describeContent, readRecoveryFile } from './backup.ts';

/** The node's data in the data folder, if a recovery has chosen it. A repeated run finds it there after etcd's folder has moved. */
const CHOSEN_COPY = 'node-data.backup.gz';

/** This machine's service. */
interface OwnService {
  readonly config: Config;
  /** The path or name of the etcd program. */
  readonly binary: string;
}

/** The data from which a service is recovered. The steps need a stopped node whose etcd folder is still in place. */
export interface RecoverySource extends StepPlan {
  /** The data to restore. Its file exists once the steps have run. */
  readonly chosen: Backup;
  /** The addresses of the hosts and nodes that the backup or the node's data names. */
  readonly machines: readonly string[];
  /** Set if `chosen` is only a preview of the node's data, which must be read again once the steps have run. */
  readonly isPreview?: boolean;
  /** Set if the backup replaces the node's data, and that data is readable. */
  readonly replaced?: ReplacedAccess;
}

interface NodeCopy {
  readonly own: Backup;
  readonly access: ReplacedAccess;
}

export function backupAsSource(backup: Backup): RecoverySource {
  return { chosen: backup, machines: backup.machines, steps: [], notes: [] };
}

/**
 * Chooses between a backup and the data of this machine's node. It changes nothing.
 *
 * @param ca the certificate of the CA among the user's copies, if they have one
 */
export async function chooseSource(
  backup: Backup,
  ca: string | undefined,
  service: OwnService,
): Promise<RecoverySource> {
  const { data } = service.config;
  const chosenPath = join(data, CHOSEN_COPY);
  const onlyBackup = backupAsSource(backup);
  const hasMember = existsSync(join(data, 'etcd'));
  if (!hasMember && (backup.isNamed || !existsSync(chosenPath))) return onlyBackup;

  let copy: NodeCopy;
  try {
    copy = await (hasMember ? preview(backup, service) : readCopy(backup, chosenPath));
  } catch (error) {
    if (!backup.isNamed) refuseIfAvoidable(error);
    // etcd's last message is often a line of a stack trace.
    const hasEnded = error instanceof PoolError && error.code === 'member_ended';
    const cause = hasEnded ? `etcd does not start with a copy of it in ${tmpdir()}` : (error as Error).message;
    const note = `This node's data is not restored, because it is unreadable: ${cause}.`;
    return { ...onlyBackup, steps: hasMember ? [retryStep(backup, service)] : [], notes: [note] };
  }

  const { own, access } = copy;
  const machines = [...backup.machines, ...own.machines];
  const objection = objectionTo(own, backup, ca, service.config);
  if (objection === undefined) {
    return {
      chosen: { ...own, file: chosenPath },
      machines,
      isPreview: hasMember,
      steps: hasMember ? [saveStep(chosenPath, service)] : [],
      notes: [
        `${basename(backup.file)}, with ${describeContent(backup)}, is not restored, because this node's data is newer.`,
      ],
    };
  }

  if (!hasMember) return onlyBackup;
  const path = join(data, `${timedName('former-node')}.backup.gz`);
  const note = `This node's data, with ${describeContent(own)}, is not restored, because ${objection}. To use it instead, stop the service before it allocates anything, because that would be lost, and run: ippool setup server --restore ${shellWord(path)}`;
  return { chosen: backup, machines, replaced: access, steps: [saveStep(path, service)], notes: [note] };
}

/** Refuses to give up data that may be sound, if only etcd or temporary space is missing. */
function refuseIfAvoidable(error: unknown): void {
  const { message } = error as Error;
  const refusal = (problem: string) =>
    setupRefusal(
      `Cannot read this node's data, because ${problem}. To do without that data, name the backup's file instead of its folder`,
    );
  if (error instanceof PoolError && error.details.field === 'etcd-binary') {
    throw refusal('etcd cannot be run. Install it again: apt install etcd-server');
  }
  // Both Node.js and etcd use these words.
  if (message.includes('no space left on device')) {
    throw refusal(`${tmpdir()} is full. Set TMPDIR to a folder with more space`);
  }
}

/** Returns the reason why the backup counts instead of the node's data, if there is one. */
function objectionTo(own: Backup, backup: Backup, ca: string | undefined, config: Config): string | undefined {
  const isOwnCa = (pem: string) =>
    certificatesIn(autoCaOf(config)).some(({ publicKey }) => publicKey.equals(new X509Certificate(pem).publicKey));
  if (backup.isNamed) return 'you have named a file';
  if (ca !== undefined && !isOwnCa(ca)) return 'the copies have another CA';
  if (readSuccession(config.data).successor) return 'the node has stepped down for a recovered service';
  if (own.rank !== backup.rank) {
    return own.rank < backup.rank ? 'the backup was made after another recovery' : undefined;
  }
  // Positions start again when a single server becomes a cluster, so they can be compared only within one cluster.
  const isSameCluster = own.memberIds.some((id) => backup.memberIds.includes(id));
  const isNewer = isSameCluster ? own.head.position > backup.head.position : own.asOf > backup.asOf;
  return isNewer ? undefined : 'it is not newer than the backup';
}

function saveStep(path: string, { config, binary }: OwnService): SetupStep {
  const run = () => withLoneMember(config.data, binary, (url) => save(config, url, path));
  return { text: `Save this node's data as ${path}`, run };
}

/** The preview of sound data can fail if the running member writes during the copy. */
function retryStep(backup: Backup, service: OwnService): SetupStep {
  const run = async () => {
    if (await preview(backup, service).catch(() => undefined)) {
      throw new Error("This node's data is readable now that the node has stopped, so the plan is outdated");
    }
  };
  return { text: "Check that this node's data is still unreadable", run };
}

async function preview(backup: Backup, { config, binary }: OwnService): Promise<NodeCopy> {
  const folder = await mkdtemp(join(tmpdir(), 'ippool-preview-'));
  const path = join(folder, CHOSEN_COPY);
  try {
    await withMemberPreview(config.data, binary, (url) => save(config, url, path));
    return await readCopy(backup, path);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function save(config: Config, url: string, path: string): Promise<void> {
  return backUpMember(config, url, async (lines) => {
    await writeBackup(path, lines);
  });
}

/** The data is as old as its last change, whenever it was saved. */
async function readCopy({ folder }: Backup, path: string): Promise<NodeCopy> {
  const copy = await readRecoveryFile(path, folder);
  return { own: { ...copy, asOf: await latestChangeIn(path) }, access: await accessInCopy(copy) };
}
