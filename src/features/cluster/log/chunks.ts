import { promisify } from 'node:util';
import { deflateRaw, inflateRaw } from 'node:zlib';
import { nextSlice } from '../../../base/timing/time-slicer.ts';

const deflate = promisify(deflateRaw);
const inflate = promisify(inflateRaw);

/** A chunk ends with the item that brings it to this many characters before compression. */
const CHUNK = 512 * 1024;
/** The number of chunks to decompress in advance. */
const AHEAD = 4;
/** The number of items to encode before yielding to the event loop. */
const TURN = 500;

interface Chunk<T> {
  readonly items: readonly T[];
  readonly value: Buffer;
}

/**
 * Encodes items as compressed chunks of JSON. A reader parses each chunk in one step, which is faster than line by line.
 *
 * Two nodes may write the same chunks at once, so the ends of the chunks must depend on the text alone, and not on how well it compresses.
 *
 * @param maxBytes a chunk also ends before an item that would bring it above this size before compression
 */
export async function* packed<T extends object>(all: Iterable<T>, maxBytes = Infinity): AsyncGenerator<Chunk<T>> {
  let items: T[] = [];
  let texts: string[] = [];
  let length = 0;
  let bytes = 0;
  const endChunk = async () => {
    const chunk = { items, value: await deflate(`[${texts.join(',')}]`, { level: 4 }) };
    items = [];
    texts = [];
    length = 0;
    bytes = 0;
    return chunk;
  };

  let count = 0;
  for (const item of all) {
    const text = JSON.stringify(item);
    const size = Buffer.byteLength(text) + 1;
    if (texts.length > 0 && bytes + size > maxBytes) yield await endChunk();

    items.push(item);
    texts.push(text);
    length += text.length;
    bytes += size;

    if (++count % TURN === 0) await nextSlice();
    if (length >= CHUNK) yield await endChunk();
  }
  if (texts.length > 0) yield await endChunk();
}

/** The items of a chunk. @throws Error when it is damaged */
export async function unpacked<T>(chunk: Buffer): Promise<T[]> {
  return itemsIn(await inflate(chunk));
}

/** Like {@link unpacked}, for many chunks. The thread pool decompresses the next chunks while the caller processes the current one. */
export async function* unpackedEach<T>(chunks: Iterable<{ readonly value: Buffer }>): AsyncGenerator<T[]> {
  const texts: Promise<Buffer>[] = [];
  for (const { value } of chunks) {
    const text = inflate(value);
    text.catch(() => undefined); // the error is thrown where the promise is awaited below, unless an earlier chunk fails first
    texts.push(text);
    const first = texts.length > AHEAD ? texts.shift() : undefined;
    if (first) yield itemsIn(await first);
  }
  for (const text of texts) yield itemsIn(await text);
}

function itemsIn<T>(text: Buffer): T[] {
  return JSON.parse(text.toString()) as T[];
}
