import { HOUR_MS } from '../../time-units.ts';
import { seriesIn } from '../backup/series.ts';
import { type Diagnosis, ok, problem, warning } from './diagnosis.ts';

/** The age above which the newest backup causes a warning: one day, plus a margin. */
const OLD_MS = 26 * HOUR_MS;

/** Checks the age of the newest backup in a folder. @param now milliseconds since 1970 */
export async function checkBackups(folder: string, now: number): Promise<Diagnosis> {
  const about = 'Backups';
  const remedy = `see why ippool backup ${folder} failed, or run it each day`;
  const all = await seriesIn(folder);
  const newest = all.at(-1);
  if (!newest) return problem(about, `${folder} has none`, `ippool backup ${folder} --every 1d --keep 7`);
  const hours = Math.floor((now - newest.time) / HOUR_MS);
  const text = `${all.length} in ${folder}, the newest ${hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} days`} old`;
  return now - newest.time > OLD_MS ? warning(about, text, remedy) : ok(about, text);
}
