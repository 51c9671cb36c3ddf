// Lets dnsmasq read the agent's files, and libvirt run the hooks, if AppArmor or SELinux confines them.
import { existsSync, readFileSync } from 'node:fs';
import { readTextIfExists, rewriteFile } from './files.ts';
import type { Programs } from './programs.ts';
import { DNSMASQ_FOLDER } from './record.ts';
import type { SetupStep } from './steps.ts';

const PROFILE = '/etc/apparmor.d/usr.sbin.dnsmasq';
/** dnsmasq's AppArmor profile includes this file, and package upgrades do not overwrite it. */
const LOCAL_RULES = '/etc/apparmor.d/local/usr.sbin.dnsmasq';
const RULES: readonly string[] = [`${DNSMASQ_FOLDER}/** r,`, `${DNSMASQ_FOLDER}/*/{pid,leases} rw,`];
const SELINUX_MODE = '/sys/fs/selinux/enforce';
const BLOCK = `${['# Added by ippool setup.', ...RULES].join('\n')}\n`;

/** Returns the mode of dnsmasq's AppArmor profile, such as `enforce` or `complain`, or undefined if the profile is not loaded. */
export function appArmorMode(): string | undefined {
  return /^(?:\S*\/)?dnsmasq \((\w+)\)$/m.exec(kernelText('/sys/kernel/security/apparmor/profiles'))?.[1];
}

/**
 * Returns the step that adds ippool's AppArmor rules. They are added even in `complain` mode, because the profile may be enforced later.
 */
export function appArmorSteps(programs: Programs): SetupStep[] {
  const text = readTextIfExists(LOCAL_RULES) ?? '';
  const lines = text.split('\n').map((line) => line.trim());
  if (!existsSync(PROFILE) || !programs.find('apparmor_parser') || RULES.every((rule) => lines.includes(rule))) {
    return [];
  }
  const run = () => replaceRules(text, BLOCK + text, programs);
  return [{ text: `Let AppArmor give dnsmasq access to ${DNSMASQ_FOLDER}, in ${LOCAL_RULES}`, run }];
}

/** Returns the step that removes ippool's AppArmor rules. They stay in the kernel until the profile is reloaded, which is harmless. */
export function appArmorRemovalSteps(): SetupStep[] {
  const text = readTextIfExists(LOCAL_RULES) ?? '';
  const run = () => rewriteFile(LOCAL_RULES, text.replace(BLOCK, ''));
  return text.includes(BLOCK) ? [{ text: `Remove ippool's rules from ${LOCAL_RULES}`, run }] : [];
}

async function replaceRules(former: string, text: string, programs: Programs): Promise<void> {
  rewriteFile(LOCAL_RULES, text);
  try {
    const action = appArmorMode() === undefined ? '--skip-kernel-load' : '--replace';
    await programs.run('apparmor_parser', action, '--skip-cache', PROFILE);
  } catch (error) {
    rewriteFile(LOCAL_RULES, former);
    throw error;
  }
}

/**
 * Gives files the labels that SELinux's policy specifies, because a new file only inherits the label of its folder. This is also done in
 * permissive mode, because the policy may be enforced later.
 */
export async function restoreSeLinuxLabels(programs: Programs, paths: readonly string[]): Promise<void> {
  if (kernelText(SELINUX_MODE) !== '' && programs.find('restorecon')) await programs.run('restorecon', ...paths);
}

/** A change of SELinux's policy. Its commands are untested, so setup does not run them. */
interface PolicyChange {
  readonly reason: string;
  readonly commands: string;
}

/** Lists the changes that an enforcing SELinux still needs. */
export async function seLinuxChanges(programs: Programs): Promise<PolicyChange[]> {
  if (!kernelText(SELINUX_MODE).startsWith('1')) return [];
  const changes: PolicyChange[] = [];
  const { stdout: context } = await programs.attempt('stat', '--format=%C', DNSMASQ_FOLDER);
  if (!context.includes(':dnsmasq_')) {
    changes.push({
      reason: `dnsmasq needs a label on ${DNSMASQ_FOLDER}, or guests get no address. For a plain bridge, this label is probably not enough, because dnsmasq must also write there`,
      commands: `semanage fcontext --add --type dnsmasq_etc_t '${DNSMASQ_FOLDER}(/.*)?'; mkdir -p ${DNSMASQ_FOLDER}; restorecon -R ${DNSMASQ_FOLDER}`,
    });
  }
  if (kernelText('/sys/fs/selinux/booleans/virt_hooks_unconfined').startsWith('0')) {
    changes.push({
      reason: 'libvirt may not run hooks, which can keep all its networks from starting',
      commands: 'setsebool -P virt_hooks_unconfined on',
    });
  }
  return changes;
}

/** Reads a file in /sys. Returns an empty string if the kernel lacks the feature, or hides it from a container. */
function kernelText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
