/*
 * This folder is about the process and the operating system that it runs on. Its files are small helpers, such as those for
 * the identity of the process (this file), the log and the redaction of secrets, file and folder locks, notifications to systemd, heap
 * usage, and finding the server inside a container.
 */

import { randomUUID } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { isLinux } from './platform.ts';

/** Identifies this process, so that another one on the same machine can check whether it has ended. */
export interface ThisProcess {
  /** `boot id/PID namespace/PID`. Cloned machines have the same host name, but never the same boot id. */
  readonly name: string;
  /** Whether the process with this `name` has certainly ended. */
  readonly hasEnded: (name: string) => boolean;
}

/** Reads the boot ID, which the kernel generates anew at each boot. */
export function readBootId(): string {
  return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
}

export function thisProcess(): ThisProcess {
  // Without /proc, nothing proves that another process ran on this machine. A random place matches none of them.
  const place = isLinux() ? `${readBootId()}/${readlinkSync('/proc/self/ns/pid')}/` : `${randomUUID()}/`;
  const own = `${place}${process.pid}`;
  const hasEnded = (name: string) => {
    const pid = Number(name.slice(place.length));
    if (!name.startsWith(place) || !Number.isSafeInteger(pid) || pid < 1) return false;
    return name === own || !isRunning(pid); // this process has the PID now, so its previous owner has ended
  };
  return { name: own, hasEnded };
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0); // signal 0 only checks
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
}
