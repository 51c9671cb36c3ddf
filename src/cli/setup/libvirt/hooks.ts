import { existsSync, lstatSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import {
  HOOK_SETTINGS_PATH,
  hookSettings,
  installedHookSettings,
} from '../../../features/hypervisors/agent/hooks/hook-settings.ts';
import type { AgentSettings } from '../../../features/hypervisors/agent/settings.ts';
import { restoreSeLinuxLabels } from '../confinement.ts';
import {
  isRunnable,
  isWritten,
  readTextIfExists,
  removeSteps,
  SETTINGS_FOLDER,
  writeSetupFile,
  writeSteps,
} from '../files.ts';
import type { Programs } from '../programs.ts';
import { LIBVIRT_HOOK } from '../shipped.ts';
import { setupRefusal, type SetupStep, type StepPlan } from '../steps.ts';

const FOLDER = '/etc/libvirt/hooks';
export const NETWORK_HOOK_PATH = join(FOLDER, 'network.d/ippool');
export const HOOK_PATHS: readonly string[] = [join(FOLDER, 'qemu.d/ippool'), NETWORK_HOOK_PATH];
/** The folder to which replaced hooks are moved. Renaming them inside qemu.d is not enough, because libvirt would still run them. */
const REPLACED = join(SETTINGS_FOLDER, 'replaced-hooks');
const DAEMONS: readonly string[] = ['libvirtd', 'virtqemud', 'virtnetworkd'];

/** Recognizes a copy of config/vm-hook.sh by a usage line that every release of the script contains. */
const COPY = /^# +vm-hook\.sh start VM_ID/m;
/** The lines of config/libvirt/wrapper.sh, and of the wrappers that users have copied from earlier manuals. */
const WRAPPER_LINES: readonly RegExp[] = [
  /^(?:#|$)/,
  /^\[ "\$2" != reconnect \] \|\| exit 0\s*(?:#|$)/,
  /^\. \/etc\/ippool-hook\.env$/,
  /^(?:if \[ "\$2" = prepare \]; then )?(?:export +)?IPPOOL_\w/,
  /^(?:exec +)?\S*vm-hook\.sh "\$@"$/,
];

/**
 * Installs the agent's hook in place of config/vm-hook.sh. With both, a VM would get two allocations, and by default, vm-hook.sh releases
 * its address at every stop.
 */
export function planHooks(settings: AgentSettings, programs: Programs): StepPlan {
  const replaced = oldHooks();
  const mixed = replaced.find((name) => !isOnlyOldHook(readTextIfExists(join(FOLDER, name)) ?? ''));
  if (mixed !== undefined) {
    throw setupRefusal(
      `${join(FOLDER, mixed)} calls vm-hook.sh among other things. Remove that call, which setup replaces`,
    );
  }
  const outdated = versionlessHooks().find((path) => !HOOK_PATHS.includes(path));
  if (outdated !== undefined) {
    throw setupRefusal(
      `${outdated} is a hook of ippool 0.1.0, so no VM can start. Delete it, after moving any commands of your own to another hook`,
    );
  }

  const install = () => {
    for (const path of HOOK_PATHS) writeSetupFile(path, LIBVIRT_HOOK, 0o755);
    const written = [FOLDER, ...HOOK_PATHS.flatMap((path) => [dirname(path), path])];
    // Reload even after a failure, because a repeated setup skips this step.
    return restoreSeLinuxLabels(programs, written).finally(reloadDaemons);
  };
  const steps = [
    ...writeSteps(HOOK_SETTINGS_PATH, hookSettings(settings, installedHookSettings())),
    ...replaced.map((name) => moveStep(join(FOLDER, name), join(REPLACED, name))),
    ...(HOOK_PATHS.every(isCurrentHook) ? [] : [{ text: `Install ${HOOK_PATHS.join(' and ')}`, run: install }]),
  ];
  const note =
    'vm-hook.sh no longer allocates or releases addresses. To release what it has left in other networks, see: ippool reconcile';
  return { steps, notes: replaced.length > 0 ? [note] : [] };
}

export function hookRemovalSteps(): SetupStep[] {
  const replaced = hooksIn(REPLACED, 'qemu');
  const steps = removeSteps(...HOOK_PATHS, HOOK_SETTINGS_PATH);
  if (replaced.length === 0) return steps;
  const taken = replaced
    .map((name) => join(FOLDER, name))
    .find((path) => !HOOK_PATHS.includes(path) && existsSync(path));
  if (taken !== undefined) {
    throw setupRefusal(`Cannot restore ${taken} from ${REPLACED}: it exists. Remove one of the two`);
  }
  const finish = () => {
    rmSync(REPLACED, { recursive: true });
    reloadDaemons();
  };
  const moves = replaced.map((name) => moveStep(join(REPLACED, name), join(FOLDER, name)));
  return [...steps, ...moves, { text: 'Make libvirt read its hooks again', run: finish }];
}

/** The paths of all hooks, including those that an undo would restore. */
export function allHooks(): string[] {
  return [FOLDER, REPLACED]
    .filter((folder) => existsSync(folder))
    .flatMap((folder) => readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)));
}

export function isCurrentHook(path: string): boolean {
  return isWritten(path, LIBVIRT_HOOK, 0o755);
}

/** The paths of ippool's hooks that libvirt cannot run. A hook that is edited or has another name may work, so it is accepted. */
export function missingHooks(): string[] {
  const old = oldHooks();
  const mayWork = (name: string) => {
    const path = join(FOLDER, name);
    return !old.includes(name) && isRunnable(path) && /ippool/i.test(readTextIfExists(path) ?? '');
  };
  return HOOK_PATHS.filter(
    (path) => !isRunnable(path) && !hooksIn(FOLDER, basename(dirname(path), '.d')).some(mayWork),
  );
}

/** The paths of the copies of the agent's hook from 0.1.0, whose starts the agent refuses. */
export function versionlessHooks(): string[] {
  const paths = [...hooksIn(FOLDER, 'qemu'), ...hooksIn(FOLDER, 'network')].map((name) => join(FOLDER, name));
  return paths.filter((path) => {
    const text = isRunnable(path) ? (readTextIfExists(path) ?? '') : '';
    return text.includes('http://agent/libvirt/') && !/X-Hook-Version/i.test(text);
  });
}

/** The hooks that are config/vm-hook.sh or call it, relative to libvirt's folder of hooks. */
export function oldHooks(): string[] {
  return hooksIn(FOLDER, 'qemu').filter((name) => {
    const path = join(FOLDER, name);
    const text = statSync(path, { throwIfNoEntry: false })?.isFile() ? (readTextIfExists(path) ?? '') : '';
    return COPY.test(text) || /^[^#\n]*vm-hook\.sh/m.test(text);
  });
}

function isOnlyOldHook(text: string): boolean {
  const isWrapperLine = (line: string) => WRAPPER_LINES.some((pattern) => pattern.test(line.trim()));
  return COPY.test(text) || text.split('\n').every(isWrapperLine);
}

/** Lists the hooks of one of libvirt's drivers in a folder, including dangling symbolic links. */
function hooksIn(folder: string, driver: string): string[] {
  const several = existsSync(join(folder, `${driver}.d`)) ? readdirSync(join(folder, `${driver}.d`)) : [];
  const names = [driver, ...several.map((name) => join(`${driver}.d`, name))];
  return names.filter((name) => lstatSync(join(folder, name), { throwIfNoEntry: false }));
}

function moveStep(from: string, to: string): SetupStep {
  const run = () => {
    mkdirSync(dirname(to), { recursive: true });
    renameSync(from, to);
  };
  return { text: `Move ${from} to ${to}`, run };
}

/** Sends SIGHUP to libvirt, which looks for new hooks only then and at its start. Running guests are not affected. */
function reloadDaemons(): void {
  for (const daemon of DAEMONS) {
    const pid = Number(readTextIfExists(`/run/${daemon}.pid`));
    if (pid > 0 && readTextIfExists(`/proc/${pid}/comm`)?.trim() === daemon) process.kill(pid, 'SIGHUP');
  }
}
