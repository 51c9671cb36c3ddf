import { type FileHandle, open } from 'node:fs/promises';

const NEWLINE = 0x0a;
/** Bytes per read: small enough not to delay requests between two turns of the event loop. */
const CHUNK = 64 * 1024;

/** Consecutive lines of a file. All are complete, except for a last line of the file without a newline. */
class LineBlock {
  /** The byte offset of the block in the file. */
  readonly offset: number;
  /** The block's bytes, including newlines. The buffer is reused once the next block is requested. */
  readonly bytes: Buffer;

  constructor(offset: number, bytes: Buffer) {
    this.offset = offset;
    this.bytes = bytes;
  }

  *[Symbol.iterator](): Generator<FileLine, void, void> {
    const { bytes } = this;
    for (let start = 0, end; start < bytes.length; start = end + 1) {
      const newline = bytes.indexOf(NEWLINE, start);
      end = newline < 0 ? bytes.length : newline;
      yield new FileLine(this, start, end);
    }
  }
}

/** A line of a file, kept as bytes. Decoding it would hide invalid UTF-8, and text readers accept line endings other than 0x0a. */
export class FileLine {
  readonly block: LineBlock;
  /** The line's start and end offsets in the block. Its newline is at `end`. */
  readonly start: number;
  readonly end: number;

  constructor(block: LineBlock, start: number, end: number) {
    this.block = block;
    this.start = start;
    this.end = end;
  }

  /** The byte offset of the line in the file. */
  get offset(): number {
    return this.block.offset + this.start;
  }

  /** The line's bytes, without the newline. */
  get bytes(): Buffer {
    return this.block.bytes.subarray(this.start, this.end);
  }

  /** False for a last line without a newline. */
  get terminated(): boolean {
    return this.end < this.block.bytes.length;
  }

  /** The line's length in bytes, including its newline. */
  get size(): number {
    return this.end - this.start + (this.terminated ? 1 : 0);
  }
}

/**
 * Yields a file in blocks of whole lines. A block has about 64 KiB, or more once a long line has enlarged the buffers. The next block is
 * read while the current one is processed, and the event loop turns between two blocks.
 */
export async function* readLineBlocks(path: string): AsyncGenerator<LineBlock> {
  const handle = await open(path, 'r');
  let reading = readBehind(handle, Buffer.allocUnsafeSlow(CHUNK), 0, 0);
  try {
    let spare: Buffer = Buffer.allocUnsafeSlow(CHUNK);
    let offset = 0;
    for (let chunk = await reading; chunk.length > 0; chunk = await reading) {
      const { buffer, length, isLast } = chunk;
      const end = isLast ? length : buffer.lastIndexOf(NEWLINE, length - 1) + 1;
      const rest = length - end;
      // Grow the next buffer if the unfinished line would fill more than half of it.
      if (spare.length < 2 * rest) spare = Buffer.allocUnsafeSlow(4 * rest);
      buffer.copy(spare, 0, end, length);
      reading = isLast ? Promise.resolve(NOTHING) : readBehind(handle, spare, rest, offset + length);
      if (end > 0) yield new LineBlock(offset, buffer.subarray(0, end));
      offset += end;
      spare = buffer;
    }
  } finally {
    await reading.catch(nothing);
    await handle.close();
  }
}

interface Chunk {
  readonly buffer: Buffer;
  readonly length: number;
  /** Whether the file ends here. */
  readonly isLast: boolean;
}

const NOTHING: Chunk = { buffer: Buffer.alloc(0), length: 0, isLast: true };

/** Reads the next bytes of a file into a buffer, after its first `filled` bytes. @param position the file offset to read from */
function readBehind(handle: FileHandle, buffer: Buffer, filled: number, position: number): Promise<Chunk> {
  const chunk = handle
    .read(buffer, filled, buffer.length - filled, position)
    .then(({ bytesRead }) => ({ buffer, length: filled + bytesRead, isLast: bytesRead === 0 }));
  chunk.catch(nothing); // avoids an unhandled rejection while the caller is still processing the previous block
  return chunk;
}

const nothing = () => undefined;

/** The lines of a file in order. Only the byte 0x0a ends a line. A line is valid until the next one is requested. */
export async function* readFileLines(path: string): AsyncGenerator<FileLine> {
  for await (const block of readLineBlocks(path)) yield* block;
}
