import {
  chmodSync,
  linkSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { parseAddress } from '../../../base/net/address.ts';
import { parseCidr } from '../../../base/net/cidr.ts';

const PREFIX = 'ippool-';
/** Yield to the event loop after this many files. The files are tiny, so synchronous calls are cheapest. */
export const FILES_PER_TURN = 32;

/**
 * Our files in a folder that dnsmasq watches. Each has an address or a CIDR as its key, and is named after it: `ippool-10.0.0.2`,
 * `ippool-10.0.0.0_24`. Apart from our temporary files, files with other names are never read, changed, or removed.
 */
export class DnsmasqFolder {
  readonly #path: string;
  #texts = new Map<string, string>();

  constructor(path: string) {
    this.#path = path;
  }

  get keys(): Iterable<string> {
    return this.#texts.keys();
  }

  get size(): number {
    return this.#texts.size;
  }

  /** The text of a file when it was last read or written. */
  get(key: string): string | undefined {
    return this.#texts.get(key);
  }

  /** Creates the folder if it is missing. @returns whether it was created */
  create(): boolean {
    return createDnsmasqFolder(this.#path);
  }

  /** Rereads the files from disk. @returns whether they differ from their cached contents */
  async scan(): Promise<boolean> {
    const texts = new Map<string, string>();
    let isChanged = false;
    for (const [index, name] of readdirSync(this.#path).entries()) {
      const key = name.slice(PREFIX.length).replace('_', '/');
      const isOurs = name.startsWith(PREFIX) && (parseAddress(key) ?? parseCidr(key)) !== undefined;
      const text = isOurs ? readIfExists(join(this.#path, name)) : undefined;
      if (text !== undefined) {
        texts.set(key, text);
        isChanged ||= text !== this.#texts.get(key);
      }
      if (index % FILES_PER_TURN === FILES_PER_TURN - 1) await nextTurn();
    }
    isChanged ||= texts.size !== this.#texts.size;
    this.#texts = texts;
    return isChanged;
  }

  /**
   * Writes a file if its text has changed, or removes it if `text` is undefined.
   *
   * @returns whether the file has changed
   */
  set(key: string, text: string | undefined, write = writeNoticed): boolean {
    if (text === this.#texts.get(key)) return false;
    write(join(this.#path, PREFIX + key.replace('/', '_')), text);
    if (text === undefined) this.#texts.delete(key);
    else this.#texts.set(key, text);
    return true;
  }
}

/** Creates a folder that dnsmasq can read after it has dropped its privileges, whatever our umask is. @returns whether it is new */
export function createDnsmasqFolder(path: string): boolean {
  const isNew = mkdirSync(path, { recursive: true }) !== undefined;
  if (isNew) chmodSync(path, 0o755);
  return isNew;
}

/** Replaces a file atomically, so that dnsmasq notices and reads it at once. An undefined `text` removes the file. */
export function writeNoticed(path: string, text: string | undefined): void {
  if (text === undefined) rmSync(path, { force: true });
  else withTemporary(path, text, (temporary) => renameSync(temporary, path));
}

/**
 * Like {@link writeNoticed}, but dnsmasq reads the file only at its next reload. A reload must follow, because the file is missing for a
 * moment. This works because dnsmasq watches for writes, removals, and new names from a rename, but not for new hard links.
 */
export function writeUnnoticed(path: string, text: string | undefined): void {
  const former = hidden(path, 'old');
  const moveAside = () => {
    if (lstatSync(path, { throwIfNoEntry: false })?.isFile()) renameSync(path, former);
    else rmSync(path, { force: true });
  };
  if (text === undefined) {
    moveAside();
  } else {
    withTemporary(path, text, (temporary) => {
      moveAside();
      linkSync(temporary, path);
    });
  }
  rmSync(former, { force: true });
}

/** Writes a file that dnsmasq can read. It is not synced, because every start repairs the files. */
function withTemporary(path: string, text: string, place: (temporary: string) => void): void {
  const temporary = hidden(path, 'tmp');
  rmSync(temporary, { force: true }); // a crash may have left it linked to the file
  try {
    writeFileSync(temporary, text);
    chmodSync(temporary, 0o644);
    place(temporary);
  } finally {
    rmSync(temporary, { force: true });
  }
}

/** Returns the path of a temporary file that dnsmasq ignores, because its name begins with a dot. */
function hidden(path: string, extension: string): string {
  return join(dirname(path), `.${basename(path)}.${extension}`);
}

export function isDiskFull(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'ENOSPC' || code === 'EDQUOT';
}

export function readIfExists(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
