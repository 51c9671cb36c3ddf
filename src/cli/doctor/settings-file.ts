import { existsSync, lstatSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseEnv } from 'node:util';
import type { Raw } from '../../config/load.ts';
import { readText } from '../input/file.ts';
import { type Diagnosis, ok } from './diagnosis.ts';

/** The installed unit. `FILE` and `DATA` below must match the paths in config/ippool.service. */
const UNIT = '/etc/systemd/system/ippool.service';
/** These links exist while the unit is enabled or running. The package's unit file is no sign of use, because it is always installed. */
const LINKS = [
  '/etc/systemd/system/multi-user.target.wants/ippool.service',
  '/run/systemd/units/invocation:ippool.service',
] as const;
const FILE = '/etc/default/ippool';
const DATA = '/var/lib/ippool';
/** With any of these flags, the user is asking about a different service than the one that systemd runs. */
const OTHER_SERVICE: readonly string[] = ['config', 'cluster', 'memory', 'etcd', 'postgres', 'db'];

export function hasServiceUnit(): boolean {
  return [UNIT, ...LINKS].some((path) => lstatSync(path, { throwIfNoEntry: false }));
}

/**
 * Merges the variables that systemd gives the service into the command's environment, unless the flags describe another service.
 *
 * @param file the value of --settings
 *
 * @throws PoolError `usage`
 */
export function withServiceSettings(
  file: string | undefined,
  flags: Raw,
  env: NodeJS.ProcessEnv,
): { env: NodeJS.ProcessEnv; findings: Diagnosis[] } {
  const read = (path: string) => parseEnv(readText(path, '--settings')) as NodeJS.ProcessEnv;
  if (file !== undefined) return { env: { ...read(file), ...env }, findings: [ok('Settings', `from ${file}`)] };
  if (!hasServiceUnit() || OTHER_SERVICE.some((flag) => flags[flag] !== undefined)) return { env, findings: [] };
  const hasFile = existsSync(FILE);
  const service = { IPPOOL_DATA: DATA, ...(hasFile && read(FILE)) };
  const data = flags.data ?? env.IPPOOL_DATA;
  if (typeof data === 'string' && resolve(data) !== resolve(service.IPPOOL_DATA)) return { env, findings: [] };
  return {
    env: { ...service, ...env },
    findings: [ok('Settings', `from ${[FILE, UNIT].find((path) => existsSync(path)) ?? 'the unit of the package'}`)],
  };
}
