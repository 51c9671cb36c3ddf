import { existsSync } from 'node:fs';
import { shellWord } from '../../base/shell-quote.ts';
import { HOUR_MS } from '../../base/time-units.ts';
import { BACKUP_FOLDER, seriesIn } from '../backup/series.ts';
import { Programs } from '../setup/programs.ts';
import { readRecord } from '../setup/record.ts';
import { hasSystemd } from '../setup/systemd.ts';
import { type Diagnosis, ok, problem, unknown, warning } from './diagnosis.ts';

/** The age above which the newest backup causes a warning: one day, plus a margin. */
const OLD_MS = 26 * HOUR_MS;
/** After a boot, the timer makes up for a missed backup within 30 minutes. This adds time for the backup itself. */
const CATCH_UP_MS = HOUR_MS;

/** Setup writes the timer's unit or, if the package has one, only the link that enables it. */
const TIMER = [
  '/etc/systemd/system/ippool-backup.timer',
  '/etc/systemd/system/timers.target.wants/ippool-backup.timer',
] as const;

/** Checks the backups of setup's timer. Returns nothing on a machine without that timer. */
export async function checkNightlyBackups(now: number, env: NodeJS.ProcessEnv): Promise<Diagnosis[]> {
  // Other checks report a record that cannot be read.
  const stopped = await checkTimer(new Programs(env)).catch(() => undefined);
  if (stopped) return [stopped];
  if (!TIMER.some((path) => existsSync(path))) return [];
  try {
    const remedy = 'find the cause with journalctl -u ippool-backup, and then run systemctl start ippool-backup';
    const found = await checkBackups(BACKUP_FOLDER, now);
    const { service, timer } = (await import('../setup/server/backups.ts')).backupUnits(new Programs(env));
    if (hasSystemd() && (await service.state()) === 'failed') {
      const level = found.level === 'problem' ? found.level : 'warning';
      const logged = await service.lastMessage();
      const what = `the last backup has failed; ${found.what}${logged && `. It has logged: ${logged}`}`;
      return [{ ...found, level, what, remedy }];
    }

    if (found.level === 'warning' && hasSystemd() && (await timer.activeForMs()) < CATCH_UP_MS) {
      return [ok(found.about, `${found.what}; the timer has just started`)];
    }
    return [found.level === 'ok' ? found : { ...found, remedy }];
  } catch (error) {
    return [unknown('Backups', (error as Error).message, 'run this command as root')];
  }
}

/** Warns if the timer that setup has enabled is off. A service that was retired together with its timer needs no backups. */
async function checkTimer(programs: Programs): Promise<Diagnosis | undefined> {
  if (!hasSystemd() || !readRecord().server?.has_timer) return undefined;
  const { timer } = (await import('../setup/server/backups.ts')).backupUnits(programs);
  const { serviceUnit } = await import('../setup/local-service.ts');
  if ((await timer.state()) !== 'inactive' || !(await serviceUnit(programs).isActive())) return undefined;
  const { cause = `${timer.name} is stopped`, command = `systemctl start ${timer.name}` } =
    (await timer.obstacle()) ?? {};
  return warning('Backups', `no nightly backup is made, because ${cause}`, command);
}

/** Checks the age of the newest backup in a folder. @param now milliseconds since 1970 */
export async function checkBackups(folder: string, now: number): Promise<Diagnosis> {
  const about = 'Backups';
  const remedy = `see why ippool backup ${folder} failed, or run it each day`;
  const all = await seriesIn(folder);
  const newest = all.at(-1);
  if (!newest) return problem(about, `${folder} has none`, `ippool backup ${shellWord(folder)} --every 1d --keep 7`);
  const hours = Math.floor((now - newest.time) / HOUR_MS);
  const text = `${all.length} in ${folder}, the newest ${hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} days`} old`;
  return now - newest.time > OLD_MS ? warning(about, text, remedy) : ok(about, text);
}
