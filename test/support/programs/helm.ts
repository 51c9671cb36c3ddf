import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cached } from './cache.ts';
import { missingProgram, pathOf } from './tools.ts';

/** The path of helm: from the PATH, otherwise from the cache. @throws Error when it is missing */
function helmBinary(): string {
  return pathOf('helm') ?? join(cached('helm'), 'bin/helm');
}

/** For the `skip` of a test that needs helm. @throws Error with the same text when CI is set */
export function missingHelm(): string | false {
  return missingProgram(helmBinary);
}

/** Runs helm. Resolves with its output, and rejects with its errors. It finds no cluster, and no files of the user. */
export async function helm(args: readonly string[]): Promise<string> {
  const env = { PATH: process.env.PATH ?? '', HOME: '/nonexistent' };
  return (await promisify(execFile)(helmBinary(), args, { env, timeout: 60_000 })).stdout;
}
