import { mkdirSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * tsx keeps compiled files in the temporary folder. A process with another TMPDIR must share them, or it would compile src/ again.
 * package.json pins tsx, because version 4.23.18 renames its cache and does not follow a link to it.
 */
export function shareTsxCache(otherTmpdir: string): void {
  const cache = `tsx-${process.geteuid?.() ?? ''}`;
  mkdirSync(join(tmpdir(), cache), { recursive: true });
  symlinkSync(join(tmpdir(), cache), join(otherTmpdir, cache));
}
