import { createWriteStream } from 'node:fs';
import { rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { emptyReducers } from '../../server/wiring/offline.ts';
import { PoolError } from '../../base/errors.ts';
import { checkedBackup, type LoadedBackup, loadBackup } from '../../server/migration/restore.ts';
import { syncFolder } from '../../base/process/folder.ts';

export interface WrittenBackup extends LoadedBackup {
  /** The size of the file, in bytes. */
  readonly size: number;
}

/** gzip level 4 takes about twice as long as level 2, and saves less than a twentieth of the size. */
const COMPRESSION = { level: 2 } as const;

/**
 * Writes a backup to a file that only its owner can read, and verifies it by reading it back. An existing file is replaced only after that
 * check has passed.
 *
 * @throws PoolError `usage` if `file` is not a regular file, `data_io`, `data_corrupt`; any error that `lines` throws
 */
export async function writeBackup(file: string, lines: AsyncIterable<string>): Promise<WrittenBackup> {
  const existing = await stat(file).catch(() => undefined);
  if (existing?.isFile() === false) {
    // The rename below would replace a special file such as /dev/null.
    const text = `${file} is not a regular file: use - to write to standard output, and redirect it`;
    throw new PoolError('usage', text, { field: 'FILE' });
  }

  const temporary = `${file}.tmp`;
  try {
    await rm(temporary, { force: true }); // a leftover file or link could expose the backup to other users
    await pipeline(
      lines,
      createGzip(COMPRESSION),
      createWriteStream(temporary, { flags: 'wx', mode: 0o600, flush: true }),
    );
    const backup = await loadBackup(temporary, emptyReducers(), file);
    await rename(temporary, file);
    await syncFolder(dirname(file));
    return { ...backup, file, size: (await stat(file)).size };
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => undefined);
    const { syscall, code, message } = error as NodeJS.ErrnoException;
    if (syscall === undefined || error instanceof PoolError) throw error;
    throw new PoolError('data_io', `Cannot write ${file}: ${message}`, { code }, error);
  }
}

/** Writes a backup to standard output. @throws PoolError `data_corrupt` when it was incomplete */
export async function printBackup(stdout: NodeJS.WritableStream, lines: AsyncIterable<string>): Promise<void> {
  await pipeline(checkedBackup(lines, 'The backup'), createGzip(COMPRESSION), stdout, { end: false });
}
