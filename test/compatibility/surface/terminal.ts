import { globalAgent } from 'node:http';
import { join } from 'node:path';
import type * as CliModule from '../../../src/cli/cli.ts';
import { REAL_LIMITS_ENV } from '../../support/limit.ts';
import { importSource } from './checkout.ts';

export interface Result {
  readonly exit: number;
  readonly stdout: string;
  readonly stderr: string;
}

export type Run = (line: string) => Promise<Result>;

const STREAMS = ['stdout', 'stderr'] as const;

/** Returns a function that runs a command line of a checkout in this process. Words are separated by single spaces. */
export async function cliOf(root: string): Promise<Run> {
  const { run } = await importSource<typeof CliModule>(root, 'cli');
  process.stdout.setMaxListeners(0); // every command adds a listener
  return async (line) => {
    const output = { stdout: '', stderr: '' };
    for (const name of STREAMS) {
      process[name].write = (text: unknown) => {
        output[name] += String(text);
        return true;
      };
    }
    try {
      const exit = await run(line.split(' '));
      return { exit, ...output };
    } finally {
      for (const name of STREAMS) Reflect.deleteProperty(process[name], 'write'); // uncovers the inherited method
      // As at the end of a process. Otherwise a later command could get a connection that the server has closed for being idle.
      globalAgent.destroy();
    }
  };
}

/** Replaces the environment of this process. Returns a set that collects the variables which the checkout's own code reads. */
export function watchEnvironment(root: string, variables: NodeJS.ProcessEnv): Set<string> {
  const names = new Set<string>();
  process.env = new Proxy(variables, {
    get(target, name) {
      if (typeof name !== 'string') return undefined;
      if (name in REAL_LIMITS_ENV) return undefined; // no release offers it to users
      if (!names.has(name) && new Error().stack?.split('\n')[2]?.includes(join(root, 'src/'))) names.add(name);
      return target[name];
    },
  });
  return names;
}
