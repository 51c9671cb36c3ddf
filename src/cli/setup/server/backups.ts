import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { BACKUP_FOLDER, seriesIn } from '../../backup/series.ts';
import { readTextIfExists, SETTINGS_FOLDER, writeSetupFile } from '../files.ts';
import type { Programs } from '../programs.ts';
import { BACKUP_TIMER, BACKUP_UNIT } from '../shipped.ts';
import type { SetupStep } from '../steps.ts';
import { SystemdUnit } from '../systemd.ts';
import type { Admin } from './admin.ts';
import { textWith, type Variables, writeOrRemove } from './variables.ts';

/** config/ippool-backup.service names this path. */
const BACKUP_SETTINGS = join(SETTINGS_FOLDER, 'backup.env');

export function backupUnits(programs: Programs): { readonly service: SystemdUnit; readonly timer: SystemdUnit } {
  return {
    service: new SystemdUnit('ippool-backup.service', BACKUP_UNIT, programs),
    timer: new SystemdUnit('ippool-backup.timer', BACKUP_TIMER, programs),
  };
}

export async function backupTokenSteps(admin: Admin): Promise<SetupStep[]> {
  const former = readTextIfExists(BACKUP_SETTINGS) ?? '';
  const variables: NodeJS.ProcessEnv = parseEnv(former);
  if (await admin.accepts(variables.IPPOOL_TOKEN)) return [];
  // Choose an unused name, because an existing backup token may be in use on another machine.
  let name = 'backup';
  for (let number = 2; admin.tokens.includes(name); number++) name = `backup-${number}`;
  const others = former.replaceAll(/^\s*IPPOOL_TOKEN=.*\n?/gm, '');
  const save = (secret: string) => writeSetupFile(BACKUP_SETTINGS, `IPPOOL_TOKEN=${secret}\n${others}`, 0o600);
  return [
    {
      text: `Create the token ${name} in ${BACKUP_SETTINGS}`,
      run: () => admin.createToken({ name, role: 'backup' }, save),
    },
  ];
}

/**
 * Sets up the nightly backup. After a change, it normally makes one backup at once, so that a mistake shows now and not at night.
 *
 * @param variables the variables with which the backup reaches the service
 */
export async function backupSteps(variables: Variables, admin: Admin, programs: Programs): Promise<SetupStep[]> {
  const { service, timer } = backupUnits(programs);
  const changes = [...settingsSteps(variables), ...service.installSteps(), ...timer.installSteps()];
  const starts = await timer.startSteps(false);
  if (changes.length + starts.length === 0) return [];
  // Skip the first backup of a new service if older backups exist. The user probably wants to restore one of those, and `ippool restore`
  // would pick the new backup instead.
  if (admin.tokens.length === 0 && (await seriesIn(BACKUP_FOLDER)).length > 0) return [...changes, ...starts];
  return [...changes, { ...service.launchStep('Start'), text: `Make a backup in ${BACKUP_FOLDER}` }, ...starts];
}

/** @param hasTimer whether setup has enabled the timer; the user's own timer keeps running */
export async function backupRemovalSteps(hasTimer: boolean, programs: Programs): Promise<SetupStep[]> {
  const { service, timer } = backupUnits(programs);
  const removals = hasTimer
    ? [...(await timer.stopSteps()), ...timer.uninstallSteps(), ...service.uninstallSteps()]
    : [];
  return [...removals, ...settingsSteps({})];
}

function settingsSteps(variables: Variables): SetupStep[] {
  if (textWith(BACKUP_SETTINGS, variables) === (readTextIfExists(BACKUP_SETTINGS) ?? '')) return [];
  const run = () => writeOrRemove(BACKUP_SETTINGS, textWith(BACKUP_SETTINGS, variables));
  return [{ text: `Update ${BACKUP_SETTINGS}`, run }];
}
