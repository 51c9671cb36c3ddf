import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { STATE_FILES } from '../state-folder.ts';

/** Stores the host's boot ID from the agent's last run, so that the agent can detect a reboot. */
export interface LastBoot {
  /** Undefined if it is not known. */
  read(): string | undefined;
  write(bootId: string): void;
}

/**
 * Keeps the boot ID in a file in the state folder. Errors are ignored, because the agent then learns from libvirt that the guests have
 * stopped.
 */
export function lastBootIn(stateDir: string): LastBoot {
  const path = join(stateDir, STATE_FILES.boot);
  return {
    read() {
      try {
        return /^(.+)\n$/.exec(readFileSync(path, 'utf8'))?.[1];
      } catch {
        return undefined;
      }
    },
    write(bootId) {
      try {
        writeFileSync(path, `${bootId}\n`);
      } catch {
        // On a full disk, the write leaves an empty file, which `read` treats as an unknown boot ID.
      }
    },
  };
}
