import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** A program that is started once for each call. */
export interface Command {
  /** Returns a line of bash that allocates the nth address, counted from 0. */
  line(n: number): string;
  /** Matches the output of each successful call once. It needs the flag `g`. */
  readonly success: RegExp;
  /** Runs a script in bash, and returns its output. By default, bash runs in the namespaces of this process. */
  readonly bash?: (script: string) => Promise<string>;
}

/** The mean of some calls, in milliseconds. */
export interface Cost {
  readonly elapsed: number;
  readonly cpu: number;
}

/**
 * Makes calls one after another. The CPU time includes the program's child processes, but no server. The script is for bash, because its
 * `times` has a resolution of one millisecond.
 *
 * @throws Error with the output if a call fails
 */
export async function timeCalls(command: Command, first: number, count: number): Promise<Cost> {
  const lines = Array.from({ length: count }, (_, index) => command.line(first + index));
  const script = ['exec 2>&1; began=$EPOCHREALTIME', ...lines, 'echo; echo $began $EPOCHREALTIME; times'].join('\n');
  const output = await (command.bash ?? bash)(script);
  if (output.match(command.success)?.length !== count) throw new Error(`A call failed: ${lines[0] ?? ''}\n${output}`);
  const { elapsed, cpu } = parseTimes(output);
  return { elapsed: elapsed / count, cpu: cpu / count };
}

/** @param output ends with two times of day, and the output of `times`: user and system time of the shell, then of its children */
export function parseTimes(output: string): Cost {
  const match = /^([\d.]+) ([\d.]+)\n.*\n(\d+)m([\d.]+)s (\d+)m([\d.]+)s\n$/m.exec(output);
  if (!match) throw new Error(`Expected the output of times: ${output}`);
  const at = (group: number) => Number(match[group]);
  return { elapsed: (at(2) - at(1)) * 1000, cpu: ((at(3) + at(5)) * 60 + at(4) + at(6)) * 1000 };
}

async function bash(script: string): Promise<string> {
  // Node's pipes are sockets, so bash would run .bashrc as for a remote login, and `times` would count that.
  const options = { env: { PATH: '/usr/local/bin:/usr/bin:/bin' } };
  return (await promisify(execFile)('bash', ['--norc', '-c', script], options)).stdout;
}
