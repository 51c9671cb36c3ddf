import { readFileSync } from 'node:fs';
import { cpuMicroseconds } from '../machine.ts';

/** The unit of times in /proc/PID/stat, on every architecture that Node supports. */
const TICK_MICROSECONDS = 10_000;

/** Microseconds of CPU of a process, its children, and those of its children that have ended; NaN on other systems than Linux. */
export function cpuOfFamily(pid: number): number {
  try {
    const living = [pid, ...childrenOf(pid)];
    // One that ends meanwhile has none, and is among those that have ended soon.
    const used = living.reduce((sum, each) => sum + (cpuMicroseconds(each) || 0), 0);
    return used + reapedTicks(readFileSync(`/proc/${pid}/stat`, 'latin1')) * TICK_MICROSECONDS;
  } catch {
    return Number.NaN;
  }
}

/** Returns the result of some work, and the microseconds of CPU of the programs that it has run to their end. */
export async function withCpuOfClient<T>(work: () => Promise<T>): Promise<{ result: T; cpu: number }> {
  const reaped = () => reapedTicks(readFileSync('/proc/self/stat', 'latin1'));
  const before = reaped();
  const result = await work();
  return { result, cpu: (reaped() - before) * TICK_MICROSECONDS };
}

export function childrenOf(pid: number): number[] {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').split(' ').filter(Boolean).map(Number);
}

/** @param stat of a process, whose second field, the name in parentheses, may contain anything */
export function reapedTicks(stat: string): number {
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return Number(fields[13]) + Number(fields[14]); // cutime and cstime, the 16th and 17th of all
}
