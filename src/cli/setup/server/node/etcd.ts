// The distribution's etcd, which the service of a node runs as a child process.
import { runProgram } from '../../../../base/linux/program.ts';
import { PROGRAM_TIMEOUT_MS, type Programs } from '../../programs.ts';
import { setupRefusal } from '../../steps.ts';
import type { ServiceSettings } from '../settings.ts';

/** The PATH that systemd gives a service. */
export const SERVICE_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const INSTALL = 'On Debian, Ubuntu, and Proxmox VE, run: apt install etcd-server';

/** Returns undefined if the program is missing, or is not etcd. */
export async function etcdVersionOf(program: string, PATH: string): Promise<string | undefined> {
  const signal = AbortSignal.timeout(PROGRAM_TIMEOUT_MS);
  const run = runProgram({ program, args: ['--version'], package: 'etcd-server', environment: { PATH }, signal });
  const { stdout } = await run.catch(() => ({ stdout: '' }));
  return /^etcd Version: (\d+\.\d+\S*)/.exec(stdout)?.[1];
}

/** Finds the etcd that the service would run. @throws PoolError if it is missing or too old */
export async function requireEtcd(
  settings: ServiceSettings,
  programs: Programs,
): Promise<{ version: string; notes: string[] }> {
  const { IPPOOL_ETCD_BINARY: program = 'etcd', PATH = SERVICE_PATH } = settings.environmentWith({});
  const version = await etcdVersionOf(program, PATH);
  if (version === undefined) {
    throw setupRefusal(
      program === 'etcd'
        ? `A cluster needs etcd, which is not installed. ${INSTALL}`
        : `IPPOOL_ETCD_BINARY is ${program}, which does not run as etcd. Correct or remove that setting`,
    );
  }
  const [major, minor] = version.split(/\D/);
  if (Number(major) === 3 ? Number(minor) < 4 : Number(major) < 3) {
    throw setupRefusal(`etcd ${version} is too old. Install version 3.4 or later, or name it in IPPOOL_ETCD_BINARY`);
  }
  const { isSuccess: hasOwnUnit } = await programs.attempt('systemctl', 'is-active', '--quiet', 'etcd.service');
  const note = 'ippool does not use etcd.service. If nothing else does, run: systemctl disable --now etcd';
  return { version, notes: hasOwnUnit ? [note] : [] };
}
