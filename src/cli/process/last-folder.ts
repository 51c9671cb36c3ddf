import { createHash } from 'node:crypto';
import { accessSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { PoolError } from '../../base/errors.ts';
import { replaceFileSync } from '../../base/process/replace-file.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { clusterBackend } from '../../config/cluster-backend.ts';
import type { Config } from '../../config/config.ts';
import { setIn } from '../../config/environment.ts';
import type { Raw } from '../../config/load.ts';
import { isUnusedFolder } from '../../server/wiring/unused-folder.ts';

const VERSION = 1;
/** The file has one path, so a larger file is not ours. */
const MAX_BYTES = 65_536;

/**
 * The data folder from which an installation has last served a port. The default folder is relative, so a start in another working
 * directory would create an empty pool for the same callers, and give out their addresses again.
 *
 * Each port and installation has a file of its own, so that servers never write to the same one. The file is only a safeguard: if it
 * cannot be read or written, the server starts without it.
 */
export class LastFolder {
  readonly #file: string;
  readonly #data: string;
  readonly #listener: string;
  readonly #isChosen: boolean;

  private constructor(file: string, { data, port, socket }: Config, isChosen: boolean) {
    this.#file = file;
    this.#data = resolve(data);
    this.#listener = socket ?? `port ${port}`;
    this.#isChosen = isChosen;
  }

  /**
   * Returns undefined if the server has no folder to confuse, or no port at which its callers would find the next one. That includes
   * services and containers, which have an absolute path in a variable or a settings file.
   */
  static of(config: Config, flags: Raw, env: NodeJS.ProcessEnv): LastFolder | undefined {
    const { data, memory, port, socket } = config;
    const isChosen = flags.data !== undefined;
    if (memory || clusterBackend(config) || (isAbsolute(data) && !isChosen)) return undefined;
    if (port === 0 && socket === undefined) return undefined;

    const folder = stateFolderOf(env);
    if (folder === undefined) return undefined;

    const key = [import.meta.dirname, socket === undefined ? port : resolve(socket)];
    const digest = createHash('sha256').update(JSON.stringify(key)).digest('hex').slice(0, 16);
    return new LastFolder(join(folder, 'ippool', `served-${digest}.json`), config, isChosen);
  }

  /** @throws PoolError `data_mismatch` if the server would create a pool that the user has not asked for, although the last one exists */
  refuseNewPool(): void {
    if (this.#isChosen || !isUnusedFolder(this.#data)) return;
    const last = this.#read();
    if (last === undefined || isUnusedFolder(last)) return;

    const text =
      `${this.#listener} was last served from ${last}, and a new pool in ${this.#data} would give out its addresses again. ` +
      `To continue with that data, pass --data ${shellWord(last)}. To begin a new pool, pass --data ${shellWord(this.#data)}`;
    throw new PoolError('data_mismatch', text, { dir: last });
  }

  /** Call it when the server has started. */
  save(): void {
    if (this.#read() === this.#data) return;
    try {
      mkdirSync(dirname(this.#file), { recursive: true, mode: 0o700 });
      replaceFileSync(this.#file, `${JSON.stringify({ version: VERSION, data: this.#data })}\n`, { mode: 0o600 });
    } catch {
      // A read-only home folder must not hinder the server.
    }
  }

  /** Returns the last folder, if it is known and this user can still open it. */
  #read(): string | undefined {
    try {
      const stats = statSync(this.#file);
      if (!stats.isFile() || stats.size > MAX_BYTES) return undefined;

      const { version, data } = JSON.parse(readFileSync(this.#file, 'utf8')) as Record<string, unknown>;
      if (version !== VERSION || typeof data !== 'string' || !isAbsolute(data)) return undefined;
      accessSync(`${data}/.`);
      return data;
    } catch {
      return undefined;
    }
  }
}

/** Returns undefined if the home folder is missing or another user's, as after `sudo -E`, where root's files would be in that user's way. */
function stateFolderOf(env: NodeJS.ProcessEnv): string | undefined {
  const named = setIn(env, 'XDG_STATE_HOME') ?? '';
  if (isAbsolute(named)) return named;

  const home = setIn(env, 'HOME') ?? '';
  try {
    return isAbsolute(home) && statSync(home).uid === process.geteuid?.() ? join(home, '.local', 'state') : undefined;
  } catch {
    return undefined;
  }
}
