import { appendFileSync, existsSync, readFileSync } from 'node:fs';

/** What one test file took, loading included, in seconds. */
export interface FileTime {
  readonly file: string;
  readonly elapsed: number;
  readonly cpu: number;
}

/** Starts to time a test file. Returns a function that appends the result to the log. */
export function startTimer(file: string, log: string): () => void {
  const [started, cpuBefore] = [performance.now(), cpuSeconds()];
  return () => {
    const time: FileTime = { file, elapsed: (performance.now() - started) / 1000, cpu: cpuSeconds() - cpuBefore };
    appendFileSync(log, `${JSON.stringify(time)}\n`);
  };
}

export function readTimes(log: string): FileTime[] {
  if (!existsSync(log)) return [];
  const lines = readFileSync(log, 'utf8').trimEnd().split('\n');
  return lines.map((line) => JSON.parse(line) as FileTime);
}

/** A table with the most expensive file first, and a total. */
export function formatTimes(times: readonly FileTime[]): string {
  const sum = (key: 'cpu' | 'elapsed') => times.reduce((total, time) => total + time[key], 0);
  const total = { file: 'total', cpu: sum('cpu'), elapsed: sum('elapsed') };
  const rows = [...[...times].sort((a, b) => b.cpu - a.cpu), total].map(
    ({ file, cpu, elapsed }) => `${cpu.toFixed(1).padStart(7)} ${elapsed.toFixed(1).padStart(10)}  ${file}\n`,
  );
  return `  CPU s  elapsed s  file\n${rows.join('')}`;
}

/** The CPU time of this process and, on Linux, of its children that have exited. */
function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  const own = (user + system) / 1e6;
  if (process.platform !== 'linux') return own;
  // See proc(5): cutime and cstime are fields 16 and 17, in hundredths of a second. Field 2 may contain spaces.
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const fromField3 = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return own + (Number(fromField3[13]) + Number(fromField3[14])) / 100;
}
