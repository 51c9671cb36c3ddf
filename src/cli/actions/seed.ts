import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PoolError } from '../../base/errors.ts';

interface Seed {
  readonly metaData: string;
  readonly networkConfig: string;
}

/** Writes a NoCloud seed for cloud-init. It keeps an existing `user-data`, which is the user's own. @throws PoolError `usage` */
export function writeSeed(folder: string, { metaData, networkConfig }: Seed): void {
  try {
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'network-config'), networkConfig);
    writeFileSync(join(folder, 'meta-data'), metaData);
    // cloud-init ignores a seed that has no `user-data`.
    if (!existsSync(join(folder, 'user-data'))) writeFileSync(join(folder, 'user-data'), '#cloud-config\n{}\n');
  } catch (cause) {
    const text = `Cannot write the seed to ${folder}: ${(cause as Error).message}. Choose a writable folder`;
    throw new PoolError('usage', text, { field: '--seed' }, cause);
  }
}
