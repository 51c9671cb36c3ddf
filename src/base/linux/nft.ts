import { execFile } from 'node:child_process';

const TIMEOUT_MS = 10_000;
/** Linux limits one argument to 128 KiB. */
const MAX_ARGUMENT = 100_000;

/** Runs an nft script as one transaction, and resolves with its output. On failure, it throws an Error with nft's message. */
export type Nft = (script: string, ...flags: readonly string[]) => Promise<string>;

export function nftIn(PATH = '/usr/bin:/bin'): Nft {
  const options = { env: { PATH: `${PATH}:/usr/sbin:/sbin`, LC_ALL: 'C' }, timeout: TIMEOUT_MS, maxBuffer: Infinity };
  return (script, ...flags) => {
    // nft cannot read a script from the socket that Node uses as standard input, so a long one passes through a pipe.
    const isLong = script.length > MAX_ARGUMENT;
    const [program, args] = isLong
      ? ['sh', ['-c', 'cat | nft "$@" -f -', 'sh', ...flags]]
      : ['nft', [...flags, script]];
    return new Promise((resolve, reject) => {
      const child = execFile(program, args, options, (error, stdout, stderr) => {
        if (!error) resolve(stdout);
        else if (error.code === 'ENOENT') reject(new Error('nft is not installed'));
        else reject(new Error(`nft has failed: ${/\S.*/.exec(stderr)?.[0] ?? String(error.signal ?? error.code)}`));
      });
      // The callback reports a program that exits before it has read its input.
      child.stdin?.on('error', () => undefined).end(isLong ? script : undefined);
    });
  };
}

/** Returns a script that removes a table, and also succeeds if there is no such table. @param table its family and name */
export function removalOf(table: string): string {
  return `add table ${table}\ndelete table ${table}\n`;
}
