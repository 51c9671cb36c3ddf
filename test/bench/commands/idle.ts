import { setTimeout } from 'node:timers/promises';
import { cpuMicroseconds } from '../machine.ts';

const WINDOW_MS = 1000;
/** Half a percent of a core. */
const IDLE_MICROSECONDS = 5000;

/** Waits until a server has finished its background work, such as a compaction, which would otherwise count as a command's. */
export async function untilIdle(pid: number): Promise<void> {
  for (let before = -Infinity; cpuMicroseconds(pid) - before > IDLE_MICROSECONDS;) {
    before = cpuMicroseconds(pid);
    await setTimeout(WINDOW_MS);
  }
}
