import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statfsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs, parseEnv } from 'node:util';
import type { Config } from '../../config/config.ts';
import { loadConfig } from '../../config/load.ts';
import { packageVersion } from '../../base/process/version.ts';
import { serveFlags } from '../flags/serve-flags.ts';
import { readTextIfExists } from './files.ts';
import type { Programs } from './programs.ts';
import { planOf, setupRefusal, type StepPlan } from './steps.ts';
import { type SystemdUnit, valuesIn } from './systemd.ts';

/** The flags of `serve` that can name a data folder. */
const STORE_FLAGS: readonly string[] = ['data', 'db', 'config'];
const BACKUPS = '/var/backups/ippool';

/** Returns the variables that systemd gives a unit. `EnvironmentFile` takes precedence over `Environment`. */
export function environmentOf(unit: SystemdUnit, read = readTextIfExists): NodeJS.ProcessEnv {
  const text = unit.text('planned');
  const files = valuesIn(text, 'EnvironmentFile').map((path) => read(path.replace(/^-/, '')) ?? '');
  return parseEnv([...wordsIn(text, 'Environment'), ...files].join('\n'));
}

function wordsIn(unitText: string, key: string): string[] {
  const words = valuesIn(unitText, key).flatMap((value) => value.match(/(?:"[^"]*"|\S)+/g) ?? []);
  return words.map((word) => word.replaceAll('"', ''));
}

/**
 * Copies the data folder of the stopped service, if its next start will convert the data. The previous version can read that copy, but
 * could not read a backup that this version writes.
 *
 * @throws PoolError if there is no room for the copy, or if the data is newer than this version
 */
export async function planDataCopy(
  unit: SystemdUnit,
  programs: Programs,
  env = environmentOf(unit),
): Promise<StepPlan> {
  const config = serviceConfigOf(unit, env);
  const folder = dataFolderOf(config);
  // A cluster converts its data only after its last node is upgraded.
  if (config.member) return planOf([]);
  if (folder === undefined) {
    const note = `${unit.name} keeps no data folder, so its data has not been copied. See docs/operate/upgrade.md.`;
    return { steps: [], notes: [note] };
  }
  if (!hasJournal(folder)) return { steps: [], notes: [] };
  const { offline } = await import('../../server/wiring/offline.ts');
  const { version, newest } = await offline.format(folder);
  if (version === newest) return { steps: [], notes: [] };
  if (version > newest) {
    throw setupRefusal(
      `A newer ippool has written ${folder}. Install that version, or see "Go back" in docs/operate/upgrade.md`,
    );
  }

  requireRoomFor(folder);
  const copy = join(BACKUPS, `before-${packageVersion()}-${new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '')}`);
  const run = async () => {
    const partial = join(BACKUPS, '.partial');
    mkdirSync(BACKUPS, { recursive: true, mode: 0o700 });
    try {
      rmSync(partial, { recursive: true, force: true });
      await programs.run('cp', '--recursive', '--reflink=auto', `${folder}/.`, partial);
      await programs.run('sync', '--file-system', partial);
      renameSync(partial, copy);
    } finally {
      rmSync(partial, { recursive: true, force: true });
    }
  };
  return {
    steps: [{ text: `Copy ${folder} to ${copy}, because this version converts the data`, run }],
    notes: [`Delete ${copy} once you are sure that you will not go back.`],
  };
}

/**
 * As {@link planDataCopy}, just before systemd starts the service. A service that keeps failing is restarted every few seconds, so data
 * that has not changed since its last copy is not copied again.
 */
export async function planCopyBeforeStart(unit: SystemdUnit, programs: Programs): Promise<StepPlan> {
  if (await unit.isActive()) throw setupRefusal(`${unit.name} is running. Stop it first, or run ippool setup upgrade`);
  const folder = dataFolderOf(serviceConfigOf(unit, environmentOf(unit)));
  const isCopied =
    folder !== undefined && latestChange(BACKUPS, `before-${packageVersion()}-`) > latestChange(folder, 'journal-');
  return isCopied ? planOf([]) : planDataCopy(unit, programs);
}

export function hasJournal(folder: string): boolean {
  return existsSync(folder) && readdirSync(folder).some((name) => name.startsWith('journal-'));
}

/** When a file with this prefix was last written or put in the folder, in milliseconds since 1970; 0 if there is none. */
function latestChange(folder: string, prefix: string): number {
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => name.startsWith(prefix)) : [];
  return Math.max(0, ...names.map((name) => statSync(join(folder, name)).ctimeMs));
}

/** Undefined unless the settings show that the service keeps its data in a folder. */
function dataFolderOf({ data, memory, etcd, postgres }: Config): string | undefined {
  return memory || (etcd ?? postgres) !== undefined ? undefined : data;
}

/** Returns the service's settings for an environment. Of the flags in the unit, only those that can name a data folder are read. */
export function serviceConfigOf(unit: SystemdUnit, env: NodeJS.ProcessEnv): Config {
  const args = wordsIn(unit.text('planned'), 'ExecStart');
  const options = Object.fromEntries(STORE_FLAGS.map((name) => [name, { type: 'string' } as const]));
  const given = Object.entries(parseArgs({ args, options, strict: false }).values);
  const chosen = given
    .filter(([name]) => STORE_FLAGS.includes(name))
    .map(([name, value]) => [name, String(value)] as const);
  const { config: file, ...flags } = serveFlags(Object.fromEntries(chosen), env);
  return loadConfig(flags, file, env);
}

function requireRoomFor(folder: string): void {
  const sizeOf = (name: string) => statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0;
  const needed = readdirSync(folder, { recursive: true, encoding: 'utf8' }).reduce(
    (sum, name) => sum + sizeOf(name),
    0,
  );
  const { bavail, bsize } = statfsSync([BACKUPS, '/var/backups'].find((path) => existsSync(path)) ?? '/var');
  if (bavail * bsize < needed) {
    throw setupRefusal(
      `${BACKUPS} has no room for a copy of ${folder}. Free ${Math.ceil(needed / 1e6)} MB there, and try again`,
    );
  }
}
