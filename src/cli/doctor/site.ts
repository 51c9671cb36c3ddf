import type { Client } from '../../client/client.ts';
import { plural } from '../../base/plural.ts';
import { alarmsOf, readSite } from '../status/site-state.ts';
import { type Diagnosis, SITE, unknown } from './diagnosis.ts';

/** Points to the list of `ippool status`. Doctor judges only this machine, so the problems there do not change its exit code. */
export async function checkSite(client: Client, env: NodeJS.ProcessEnv): Promise<Diagnosis[]> {
  const alarms = await readSite(client, env).then(alarmsOf, () => []);
  return alarms.length === 0
    ? []
    : [unknown(SITE, `the service lists ${plural(alarms.length, 'problem')}`, 'ippool status')];
}
