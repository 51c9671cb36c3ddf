import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { STATE_FILES } from '../state-folder.ts';

/** The UUIDs of the domains that have stopped while the hook could not reach the agent. */
export interface MissedStops {
  list(): string[];
  remove(uuid: string): void;
}

/** Reads the missed stops from the state folder, where the hook leaves an empty file for each domain. */
export function missedStopsIn(stateDir: string): MissedStops {
  const dir = join(stateDir, STATE_FILES.stopped);
  return {
    list: () => (existsSync(dir) ? readdirSync(dir) : []),
    remove: (uuid) => rmSync(join(dir, uuid), { force: true }),
  };
}
