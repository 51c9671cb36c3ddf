import { close, constants, fdatasync, fstatSync, ftruncate, lstatSync, open, write } from 'node:fs';
import { ioError } from './folder.ts';

const { O_APPEND, O_CREAT, O_DSYNC, O_NOFOLLOW, O_RDWR, O_TRUNC } = constants;

/**
 * Flags for creating or overwriting a whole file. Without O_NOFOLLOW, anyone who can write to the folder could use a symbolic link to make
 * ippool overwrite another file of this user.
 */
export const REPLACING = O_RDWR | O_CREAT | O_TRUNC | O_NOFOLLOW;
export const UPDATING = O_RDWR | O_NOFOLLOW;
export const LOCKING = O_RDWR | O_CREAT | O_APPEND | O_NOFOLLOW;

interface Identity {
  readonly dev: number | bigint;
  readonly ino: number | bigint;
}

/** Returns a file's device and inode. Numbers are cheaper than BigInts, but overlay file systems can have inode numbers above 2^53. */
function identityOf(fd: number): Identity {
  const stats = fstatSync(fd);
  return Number.isSafeInteger(stats.ino) ? stats : fstatSync(fd, { bigint: true });
}

/**
 * A file that is appended to. It uses callbacks because fs/promises costs several times as much CPU per call, and never writes
 * synchronously, which would block the event loop for as long as the disk takes.
 *
 * The file is opened with O_DSYNC, so each write is followed by its own fdatasync (open(2)): the same disk work with one
 * thread-pool call instead of two.
 */
export class AppendFile {
  /** The path at which the next startup will look for this file. Update it after a rename. */
  path: string;
  readonly #fd: number;
  #identity: Identity | undefined;
  /** Where the next byte goes. */
  position: number;

  private constructor(path: string, fd: number, position: number) {
    this.path = path;
    this.#fd = fd;
    this.position = position;
  }

  /** Opens a file for writing at `position`. If `position` is 0, the file is created (mode 0600) or truncated. */
  static open(path: string, position: number): Promise<AppendFile> {
    return new Promise((resolve, reject) => {
      // Not O_APPEND: after a failed write, the next one starts where the failed one started.
      const flags = O_DSYNC | (position === 0 ? REPLACING : UPDATING);
      open(path, flags, 0o600, (error, fd) => {
        if (error) reject(error);
        else resolve(new AppendFile(path, fd, position));
      });
    });
  }

  /**
   * Whether the path still leads to this file, and the file ends at the position. Do not call it during a write.
   *
   * The call is synchronous, because the kernel answers from its cache for an open file.
   */
  isInPlace(): boolean {
    try {
      const opened = (this.#identity ??= identityOf(this.#fd));
      const { dev, ino, size } = lstatSync(this.path, { bigint: typeof opened.ino === 'bigint' });
      return dev === opened.dev && ino === opened.ino && Number(size) === this.position;
    } catch {
      return false; // The next start could not reach the file either.
    }
  }

  /** Writes all bytes at the position, durably, and advances it. After an error, some of them may have been written. */
  append(bytes: Uint8Array): Promise<void> {
    return new Promise((resolve, reject) => {
      let done = 0;
      const step = () =>
        write(this.#fd, bytes, done, bytes.length - done, this.position + done, (error, written) => {
          if (error) {
            reject(error);
            return;
          }
          done += written;
          if (done < bytes.length) {
            step();
            return;
          }
          this.position += done;
          resolve();
        });
      step();
    });
  }

  /**
   * Calls fdatasync, which is needed after a truncation and for the writes of an earlier process. @throws PoolError `data_io`, which is
   * fatal
   */
  sync(): Promise<void> {
    return new Promise((resolve, reject) => {
      fdatasync(this.#fd, (error) => {
        if (error) reject(ioError(`sync ${this.path}`, error));
        else resolve();
      });
    });
  }

  /** Truncates the file at the position: removes what a failed append left. */
  truncate(): Promise<void> {
    return new Promise((resolve, reject) =>
      ftruncate(this.#fd, this.position, (error) => (error ? reject(error) : resolve())),
    );
  }

  close(): Promise<void> {
    return new Promise((resolve, reject) => close(this.#fd, (error) => (error ? reject(error) : resolve())));
  }
}
