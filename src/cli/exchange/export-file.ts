import { createReadStream } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { PoolError } from '../../base/errors.ts';
import { type ExportRecord, type ListName, listNamed } from '../../importer/rows/export-records.ts';
import { readJson } from '../../base/input/json.ts';
import { isStandardInput } from '../input/file.ts';

// Reads what `ippool export` writes. See features/ipam/transfer/export-text.ts for the format.

const HEAD = /^\uFEFF?\{"format":"ippool","version":1,"\w+":\[[\r\n]/;
const LIST = /(?:^\]|^\uFEFF?\{.*),"(\w+)":\[$/;

/** Whether an export can be streamed. It must have the layout that ippool writes, and cannot be a pipe, because it is read repeatedly. */
export async function isStreamable(file: string): Promise<boolean> {
  const facts = isStandardInput(file) ? undefined : await stat(file).catch(() => undefined);
  await using handle = facts?.isFile() ? await open(file).catch(() => undefined) : undefined;
  if (!handle) return false;
  const { buffer, bytesRead } = await handle.read({ buffer: Buffer.alloc(256) });
  return HEAD.test(buffer.toString('utf8', 0, bytesRead));
}

/** The records of an export, a line at a time, so that a file of any size needs little RAM. @throws PoolError `usage` */
export async function* recordsOf(file: string): AsyncGenerator<ExportRecord> {
  let line = 0;
  let isChecked = false;
  let list: ListName | undefined;
  for await (const text of createInterface({ input: createReadStream(file), crlfDelay: Infinity })) {
    line++;
    // Invalid UTF-8 is decoded as U+FFFD, but a description may also contain that character, so check the file's bytes.
    if (text.includes('\uFFFD') && !isChecked) isChecked = await checkUtf8(file);
    if (text.trim() === '') continue;
    const name = LIST.exec(text)?.[1];
    if (name !== undefined && (line === 1 || text.startsWith(']'))) list = listNamed(name, file);
    else if (text === ']}') return;
    else if (list !== undefined) yield { list, line, value: readJson(text.replace(/,$/, ''), `${file}: line ${line}`) };
  }
  throw new PoolError('usage', `${file} is truncated: export it again`, { field: 'FILE' });
}

async function checkUtf8(file: string): Promise<true> {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  try {
    for await (const chunk of createReadStream(file)) decoder.decode(chunk as Buffer, { stream: true });
  } catch (cause) {
    throw new PoolError(
      'usage',
      `${file} is not valid UTF-8: save it as UTF-8, or export it again`,
      { field: 'FILE' },
      cause,
    );
  }
  return true;
}
