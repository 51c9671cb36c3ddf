// Users install each of our shell scripts alone, so the scripts cannot include a common file. This copies their common part instead.
import { readFileSync, writeFileSync } from 'node:fs';

const PART = /^# BEGIN the folder's protocol\.[^]*?^# END the folder's protocol\.$/m;
const ORIGINAL = new URL('../config/vm-hook.sh', import.meta.url);

export const COPIES: readonly URL[] = ['vm-run.sh', 'cni/ippool'].map((name) => new URL(name, ORIGINAL));

/** Returns the text of a script with the current version of the common part. */
export function withProtocol(script: URL): string {
  const [part = ''] = PART.exec(readFileSync(ORIGINAL, 'utf8')) ?? [];
  return readFileSync(script, 'utf8').replace(PART, () => part);
}

if (import.meta.main) for (const script of COPIES) writeFileSync(script, withProtocol(script));
