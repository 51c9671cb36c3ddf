import { join } from 'node:path';
import { readIfExists } from './folder.ts';

/** Where the dnsmasq that serves a folder writes its process ID, unless its own configuration names a file. */
export function defaultPidFile(dir: string): string {
  return join(dir, 'pid');
}

/** The process ID in a pid file; undefined unless it belongs to a running dnsmasq. The file outlives a crash, and IDs are reused. */
export function findDnsmasq(pidFile: string): number | undefined {
  const pid = readIfExists(pidFile)?.trim() ?? '';
  if (!/^[1-9]\d{0,8}$/.test(pid)) return undefined;
  // The name of the program and its state, where Z and X mean that it has ended; see proc_pid_stat(5).
  return /^\d+ \(dnsmasq\) [^ZX] /.test(readIfExists(`/proc/${pid}/stat`) ?? '') ? Number(pid) : undefined;
}

/** Sends SIGHUP, which makes dnsmasq reload all its folders asynchronously. @throws Error with the remedy */
export function reload(pid: number): void {
  try {
    process.kill(pid, 'SIGHUP');
  } catch (cause) {
    const remedy = 'Run ippool as root, with CAP_KILL, or as the same user as dnsmasq';
    throw new Error(`Cannot send SIGHUP to dnsmasq, process ${pid} (${(cause as Error).message}). ${remedy}`, {
      cause,
    });
  }
}
