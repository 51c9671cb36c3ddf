// Finds out whether a unit can run its ippool. A unit has another PATH than the user's shell, and perhaps fewer rights.
import { oldestNode, packageVersion } from '../../base/process/version.ts';
import { LOCAL, PACKAGE } from './installation.ts';
import type { Programs } from './programs.ts';
import { setupRefusal } from './steps.ts';
import { type SystemdUnit, valuesIn } from './systemd.ts';

/** The settings that decide which Node.js a unit finds, and which files it may read. */
const SETTINGS = [
  'Environment',
  'EnvironmentFile',
  'DynamicUser',
  'User',
  'SupplementaryGroups',
  'ProtectHome',
  'BindReadOnlyPaths',
] as const;

interface Fault {
  readonly what: string;
  readonly remedy: string;
}

/** Has systemd run `ippool --version` with a unit's settings, and returns any fault. A unit that runs another program is not checked. */
export async function programFault(unitText: string, programs: Programs): Promise<Fault | undefined> {
  const program = valuesIn(unitText, 'ExecStart')[0]?.split(' ')[0];
  if (program !== LOCAL.program && program !== PACKAGE.program) return undefined;

  const properties = SETTINGS.flatMap((key) => valuesIn(unitText, key).map((value) => `--property=${key}=${value}`));
  const flags = ['--quiet', '--wait', '--pipe', '--collect', ...properties];
  // Unlike systemd-run, env says why it cannot execute a program.
  const { isSuccess, stdout, stderr } = await programs.attempt('systemd-run', ...flags, 'env', program, '--version');
  if (isSuccess) {
    if (stdout.split(/[\s,]+/).includes(packageVersion())) return undefined;
    return {
      what: `${program} is ${stdout.trim()}, but this command is version ${packageVersion()}`,
      remedy: `install this version, or use ${program}`,
    };
  }

  // systemd-run itself has failed, for example without D-Bus. That says nothing about the program.
  if (stderr.startsWith('Failed to ')) return undefined;
  const node = `install Node.js ${oldestNode()} or later in /usr/local/bin, or ippool's package, which has its own`;
  if (/\bnode\W+ (?:No such file|Permission denied)/.test(stderr)) {
    return { what: 'systemd finds no Node.js, because it does not use one in a home folder', remedy: node };
  }
  if (/Permission denied|EACCES/.test(stderr)) {
    return {
      what: `only root can read ${program}, probably because of the umask at its installation`,
      remedy: `chmod -R go+rX ${LOCAL.folder}, and chmod go+rx the folders above it`,
    };
  }
  // scripts/check-node.cjs prints this.
  const [tooOld] = /ippool needs Node\.js [^:]*/.exec(stderr) ?? [];
  if (tooOld !== undefined) return { what: tooOld, remedy: node };
  const reason = /^.*Error\b.*/m.exec(stderr)?.[0] ?? stderr.trim();
  return { what: `${program} fails under systemd: ${reason}`, remedy: 'install ippool again' };
}

/** @throws PoolError unless the unit will be able to run ippool once it is installed */
export async function requireRunnable(unit: SystemdUnit, programs: Programs): Promise<void> {
  const fault = await programFault(unit.text('planned'), programs);
  if (fault) throw setupRefusal(`${unit.name} would not start: ${fault.what}. To fix that, ${fault.remedy}`);
}
