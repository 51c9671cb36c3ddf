import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { CA_KEY } from '../../config/auto-tls.ts';
import type { Config } from '../../config/config.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { loginPath } from '../connect/login.ts';
import { SETTINGS_FOLDER } from '../setup/files.ts';
import { type Diagnosis, warning } from './diagnosis.ts';

const OTHERS_READ = 0o044;

/** Checks that only the owner can read ippool's secret files. They are created that way, but a copy or a restore may change the mode. */
export async function checkSecrets({ autoTls }: Config, env: NodeJS.ProcessEnv): Promise<Diagnosis[]> {
  const paths = [
    autoTls && join(autoTls.dir, CA_KEY),
    loginPath(env),
    ...['admin.token', 'agent.token', 'join.key'].map((name) => join(SETTINGS_FOLDER, name)),
  ];
  const findings: Diagnosis[] = [];
  for (const path of paths.filter((each) => each !== undefined)) {
    const { mode = 0 } = (await stat(path).catch(() => undefined)) ?? {};
    if ((mode & OTHERS_READ) === 0) continue;
    const remedy = `chmod 600 ${shellWord(path)}, and replace the secret if you do not trust this machine's users`;
    findings.push(warning('Secrets', `other users can read ${path}`, remedy));
  }
  return findings;
}
