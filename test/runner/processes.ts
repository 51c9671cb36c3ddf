import { readdirSync, readFileSync } from 'node:fs';
import { until } from '../support/until.ts';

/** A killed process can stay for a while in a system call, such as the sync of a busy disk. */
const EXIT_MS = 30_000;

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly session: number;
  /** In clock ticks since the machine booted. */
  readonly started: number;
  readonly isZombie: boolean;
}

/**
 * Kills all that a test process has started, and resolves when it has ended. That is the session of the test process, every process
 * that has inherited its temporary folder, and the descendants of both. Without /proc, it is only the process group.
 *
 * @param leader the test process, which leads a session of its own and may have exited
 * @param folder its TMPDIR, which no other process has
 */
export async function killAll(leader: number, folder: string): Promise<void> {
  if (process.platform !== 'linux') return signal(-leader, 'SIGKILL');
  // All are stopped before any is killed: the children of a killed process could no longer be found through their parent.
  const stopped = new Set<number>();
  for (let count = -1; count < stopped.size;) {
    count = stopped.size;
    for (const { pid, parent, session } of youngerProcesses()) {
      if (stopped.has(pid) || !(session === leader || stopped.has(parent) || hasFolder(pid, folder))) continue;
      signal(pid, 'SIGSTOP');
      stopped.add(pid);
    }
  }
  for (const pid of stopped) signal(pid, 'SIGKILL');
  const isAlive = (pid: number) => processOf(pid)?.isZombie === false;
  await until(() => ![...stopped].some(isAlive), { everyMs: 10, limitMs: EXIT_MS }).catch(() => undefined);
}

/** The CPU time of this process and, on Linux, of its children that have exited. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  const field = statOf(process.pid);
  // cutime and cstime are in hundredths of a second.
  return (user + system) / 1e6 + (field ? (Number(field(16)) + Number(field(17))) / 100 : 0);
}

/** The processes that started after this one. */
function youngerProcesses(): Process[] {
  const own = processOf(process.pid)!;
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => processOf(Number(name)) ?? [])
    .filter(({ pid, started }) => pid !== own.pid && started >= own.started);
}

function processOf(pid: number): Process | undefined {
  const field = statOf(pid);
  if (field === undefined) return undefined;
  const parent = Number(field(4));
  const session = Number(field(6));
  const started = Number(field(22));
  return { pid, parent, session, started, isZombie: field(3) === 'Z' };
}

/** The fields of /proc/PID/stat, by their numbers in proc(5). Field 2 may contain spaces. */
function statOf(pid: number): ((field: number) => string | undefined) | undefined {
  const stat = read(`/proc/${pid}/stat`);
  const fromField3 = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return stat === '' ? undefined : (field) => fromField3[field - 3];
}

function hasFolder(pid: number, folder: string): boolean {
  return `\0${read(`/proc/${pid}/environ`)}`.includes(`\0TMPDIR=${folder}`);
}

/** @returns nothing if the process has ended or belongs to another user */
function read(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // It has ended already.
  }
}
