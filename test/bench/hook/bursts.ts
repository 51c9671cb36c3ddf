import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { childrenMsIn } from './times.ts';

/** Calls that a host makes at once, and what each costs on average. */
export interface Burst {
  readonly name: string;
  readonly requests: number;
  /** Milliseconds of CPU. */
  readonly host: number;
}

/** Puts a curl on the PATH that counts its calls, and fails while `DOWN` is set. */
const COUNTING = `cd "$IPPOOL_DOMAIN_DIR"; : >requests
  printf '#!/bin/sh\\necho >>"%s/requests"; [ -z "$DOWN" ] || exit 7; exec %s "$@"\\n' "$PWD" "$(command -v curl)" >curl
  chmod +x curl; PATH=$PWD:$PATH`;

export async function measureBursts(env: NodeJS.ProcessEnv, suffix: string, count: number): Promise<Burst[]> {
  const burst = async (words: string, calls: number, more = {}) => {
    const script = `${COUNTING}
      for ((n = 0; n < ${calls}; n++)); do dash "$ROOT/config/vm-hook.sh" ${words}$n >/dev/null 2>&1 & done
      wait; times; wc -l <requests`;
    const { stdout } = await promisify(execFile)('bash', ['--norc', '-c', script], { env: { ...env, ...more } });
    return { requests: Number(stdout.trim().split('\n').at(-1)) / calls, host: childrenMsIn(stdout) / calls };
  };

  await burst('start a', count);
  const releases = await burst('destroy a', count);
  await burst('start b', count);
  await burst('destroy b', count, { DOWN: 'true', IPPOOL_SECONDS: '1' });
  const starts = await burst('start c', count * 0.4);

  return [
    { name: `${count} releases${suffix}`, ...releases },
    { name: `${count * 0.4} starts after ${count} failed releases${suffix}`, ...starts },
  ];
}
