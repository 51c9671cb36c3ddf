import { constants, fstatSync, openSync, readFileSync, writeSync } from 'node:fs';

/** Once this many bytes are waiting, further lines are dropped. A large change can log thousands of lines before the reader runs. */
const BACKLOG_BYTES = 1024 * 1024;
const RETRY_MS = 20;
/** How long an exit waits for a backlog. The log and standard error together take at most a second. */
const EXIT_MS = 500;
/** An exit without an error stops waiting once nothing has been read for this long. */
const UNREAD_MS = 100;

/** Standard output or standard error. A file has no handle. */
interface StandardStream {
  readonly fd: number;
  readonly isTTY?: boolean;
  readonly _handle?: { setBlocking(isBlocking: boolean): void };
}

/**
 * Writes lines to standard output or standard error, and never waits for a terminal, a pipe, or a socket. Lines that do not fit wait in a
 * small backlog. A write to a file can still block, because files have no nonblocking mode.
 *
 * Node's own streams wait for a terminal, as after Ctrl-S. They also wait for a pipe that another process has switched to blocking mode,
 * which happens when a Node parent passes it to another child. A write in the thread pool would keep the process from exiting.
 */
export class NonblockingOutput {
  readonly #stream: StandardStream;
  readonly #onDropped: ((lines: number) => void) | undefined;
  #writeSome: ((bytes: Buffer) => number) | undefined;
  readonly #backlog: Buffer[] = [];
  #backlogBytes = 0;
  #dropped = 0;
  #retry: NodeJS.Timeout | undefined;

  /** @param onDropped called when the output works again after lines were dropped */
  constructor(stream: StandardStream, onDropped?: (lines: number) => void) {
    this.#stream = stream;
    this.#onDropped = onDropped;
  }

  write(line: string | Uint8Array): void {
    if (this.#backlogBytes >= BACKLOG_BYTES) this.#flush();
    if (this.#backlogBytes >= BACKLOG_BYTES) {
      this.#dropped++;
      return;
    }

    const bytes = Buffer.from(line);
    this.#backlog.push(bytes);
    this.#backlogBytes += bytes.length;
    this.#flush();
  }

  /** Blocks an exiting process while a slow reader takes its last lines. */
  readonly #drain = (exitCode: number): void => {
    let readAt = 0;
    for (let waited = 0; ; waited += RETRY_MS) {
      const before = this.#backlogBytes;
      this.#flush();
      if (this.#backlogBytes !== before) readAt = waited;

      const hasStopped = exitCode === 0 && waited - readAt >= UNREAD_MS;
      if (this.#backlogBytes === 0 || hasStopped || waited >= EXIT_MS) return;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS); // No timer runs during an exit.
    }
  };

  /** Writes as much as the output accepts now. */
  #flush(): void {
    process.off('exit', this.#drain);
    clearTimeout(this.#retry);

    try {
      for (let bytes = this.#backlog[0]; bytes; bytes = this.#backlog[0]) {
        this.#writeSome ??= writerFor(this.#stream);
        const written = this.#writeSome(bytes);
        this.#backlogBytes -= written;
        if (written < bytes.length) this.#backlog[0] = bytes.subarray(written);
        else this.#backlog.shift();
      }
    } catch (error) {
      // Other errors, such as a full disk or a closed pipe, may last forever. The next line tries again.
      if ((error as NodeJS.ErrnoException).code === 'EAGAIN') {
        process.on('exit', this.#drain);
        this.#retry = setTimeout(() => this.#flush(), RETRY_MS).unref();
      }
      return;
    }

    const dropped = this.#dropped;
    this.#dropped = 0;
    if (dropped > 0) this.#onDropped?.(dropped);
  }
}

/**
 * Returns a function that writes without waiting, and returns the number of bytes written. All processes that have inherited a descriptor
 * share its blocking mode, so this process can neither rely on that mode nor leave it changed.
 */
function writerFor(stream: StandardStream): (bytes: Buffer) => number {
  const { fd, _handle: handle } = stream;
  const ownPipe = reopenPipe(fd);

  return (bytes) => {
    if (ownPipe !== undefined || !handle || !mayBlock(stream)) return writeSync(ownPipe ?? fd, bytes);

    handle.setBlocking(false);
    try {
      return writeSync(fd, bytes);
    } finally {
      handle.setBlocking(true);
    }
  };
}

/** Returns a private, nonblocking descriptor for a pipe. That is impossible for a socket, for another user's pipe, and without /proc. */
function reopenPipe(fd: number): number | undefined {
  try {
    return fstatSync(fd).isFIFO()
      ? openSync(`/proc/self/fd/${fd}`, constants.O_WRONLY | constants.O_NONBLOCK)
      : undefined;
  } catch {
    return undefined;
  }
}

/** Whether a descriptor is in blocking mode. Without /proc, it assumes the mode that Node has set: only a terminal blocks. */
function mayBlock({ fd, isTTY = false }: StandardStream): boolean {
  try {
    const [, flags = ''] = /flags:\s*(\d+)/.exec(readFileSync(`/proc/self/fdinfo/${fd}`, 'utf8')) ?? [];
    return (parseInt(flags, 8) & constants.O_NONBLOCK) === 0;
  } catch {
    return isTTY;
  }
}
