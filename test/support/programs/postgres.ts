import { type ChildProcess, execFile, spawn } from 'node:child_process';
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Client, type QueryResult } from 'pg';
import { discard, evidenceFolder, keepOutput } from '../evidence.ts';
import { until } from '../until.ts';
import { CACHE } from './cache.ts';
import { reportIfCrashed } from './crash.ts';
import { freePorts } from './etcd.ts';
import { postgresPrograms } from './postgres-programs.ts';

/** PostgreSQL refuses to run as root. */
export const NOBODY = 65_534;
const EMPTY_DATABASES = join(CACHE, 'postgres-data');
/** Signals that a machine gives to all processes of a server. */
const ALL: ReadonlySet<NodeJS.Signals> = new Set(['SIGKILL', 'SIGSTOP', 'SIGCONT']);

export interface PostgresOptions {
  /** Settings of the server, such as `max_connections=20`. */
  readonly settings?: readonly string[];
  /** Lines of pg_hba.conf. By default, everybody on this machine may connect. */
  readonly access?: readonly string[];
  /** Where it runs: 127.0.0.1 and a free port by default. */
  readonly place?: Place;
}

export interface Place {
  readonly host: string;
  readonly port: number;
  /** A command prefix, such as `ip netns exec` with its argument. */
  readonly under: readonly string[];
}

/** A PostgreSQL with its own data folder, at a TCP port and at a socket in that folder. */
export class Postgres {
  readonly folder: string;
  readonly #place: Place;
  readonly #options: PostgresOptions;
  readonly #bin: string;
  readonly #env: NodeJS.ProcessEnv;
  #child: ChildProcess | undefined;
  #exited: Promise<void> = Promise.resolve();
  #output = '';

  private constructor(folder: string, place: Place, options: PostgresOptions) {
    const { bin, env } = postgresPrograms(folder);
    this.folder = folder;
    this.#place = place;
    this.#options = options;
    this.#bin = bin;
    this.#env = { ...process.env, ...env };
  }

  /** Resolves when the server accepts connections. It ends with this process, however that ends. */
  static async start(options: PostgresOptions = {}): Promise<Postgres> {
    const folder = evidenceFolder('ippool-postgres-');
    if (process.getuid?.() === 0) chownSync(folder, NOBODY, NOBODY);
    const server = new Postgres(folder, await placeOf(options), options);
    await server.#initialize();
    if (options.access) writeFileSync(join(folder, 'data/pg_hba.conf'), `${options.access.join('\n')}\n`);
    await server.resume();
    return server;
  }

  /**
   * Starts a hot standby that follows this server. It becomes a server of its own with `SELECT pg_promote()`.
   *
   * @param place of the standby; by default, 127.0.0.1 and a free port
   */
  async standby(place?: Place): Promise<Postgres> {
    const folder = evidenceFolder('ippool-standby-');
    if (process.getuid?.() === 0) chownSync(folder, NOBODY, NOBODY);
    const server = new Postgres(folder, await placeOf({ place }), this.#options);
    const words = ['--write-recovery-conf', '--checkpoint=fast', '--no-sync', `--dbname=${this.url}`];
    await server.run('pg_basebackup', [`--pgdata=${join(folder, 'data')}`, ...words]);
    await server.resume();
    return server;
  }

  /** For a superuser, over TCP. */
  get url(): string {
    return `postgresql://postgres@${this.#place.host}:${this.port}/postgres`;
  }

  get port(): number {
    return this.#place.port;
  }

  /** The folder of its programs, and the path of their libraries if they are not installed. */
  get programs(): { readonly bin: string; readonly libraries: string | undefined } {
    return { bin: this.#bin, libraries: this.#env.LD_LIBRARY_PATH };
  }

  /** 0 while the server does not run. */
  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  /** Starts the server on its data. */
  async resume(): Promise<void> {
    const { settings = [] } = this.#options;
    const all = [
      `port=${this.port}`,
      `listen_addresses=${this.#place.host}`,
      `unix_socket_directories=${this.folder}`,
      'dynamic_shared_memory_type=mmap',
      'fsync=off', // a test kills processes, not the machine
      ...settings,
    ];
    const flags = all.flatMap((setting) => ['-c', setting]);
    const [program, ...words] = this.#command('postgres', ['-D', join(this.folder, 'data'), ...flags]);
    const child = spawn(program, words, {
      env: this.#env,
      stdio: ['ignore', 'ignore', 'pipe'],
      cwd: this.folder,
    });
    this.#output = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#output = (this.#output + text).slice(-20_000);
    });
    keepOutput(child, 'postgres', this.folder);
    child.on('exit', (_code, signal) => reportIfCrashed('PostgreSQL', signal));
    this.#child = child;
    this.#exited = new Promise((resolve) => {
      child.on('close', () => {
        if (this.#child === child) this.#child = undefined;
        resolve();
      });
    });
    const responds = () =>
      this.sql('SELECT 1').catch((cause: unknown) => {
        if (this.#child !== child) throw new Error(this.#output, { cause });
        return undefined;
      });
    await until('PostgreSQL responds', responds, { details: () => this.#output });
  }

  /** Runs statements as the superuser. @returns the rows of the last one */
  async sql(text: string, url = this.url): Promise<Record<string, unknown>[]> {
    const client = new Client(url);
    await client.connect();
    try {
      const results = await client.query<Record<string, unknown>>(text);
      return (
        (Array.isArray(results) ? (results as QueryResult<Record<string, unknown>>[]).at(-1) : results)?.rows ?? []
      );
    } finally {
      await client.end();
    }
  }

  /** Runs one of the programs of PostgreSQL, with this server by default. @returns its output */
  async run(program: string, words: readonly string[]): Promise<string> {
    const [file, ...rest] = this.#command(program, words);
    const place = { PGHOST: this.#place.host, PGPORT: String(this.port), PGUSER: 'postgres', PGDATABASE: 'postgres' };
    return (await promisify(execFile)(file, rest, { env: { ...this.#env, ...place }, cwd: this.folder })).stdout;
  }

  /**
   * Sends a signal to the server; SIGINT ends it at once and cleanly. SIGKILL, SIGSTOP, and SIGCONT reach all its processes, as a
   * crash or a pause of the machine does.
   */
  async kill(signal: NodeJS.Signals): Promise<void> {
    const { pid } = this;
    if (pid !== 0 && ALL.has(signal)) {
      process.kill(pid, 'SIGSTOP'); // it starts no others meanwhile
      for (const child of readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean)) {
        signalTo(Number(child), signal);
      }
    }
    this.#child?.kill(signal);
    if (signal !== 'SIGSTOP' && signal !== 'SIGCONT') await this.#exited;
  }

  /** Ends the server and deletes its data. */
  async stop(): Promise<void> {
    this.#child?.kill('SIGCONT');
    await this.kill('SIGQUIT');
    discard(this.folder);
  }

  /** Takes new data from the cache: `initdb` takes longer than all else of a start. All servers have one system identifier. */
  async #initialize(): Promise<void> {
    const data = join(this.folder, 'data');
    const kept = join(EMPTY_DATABASES, `${(await this.run('initdb', ['--version'])).trim()}, user ${userInfo().uid}`);
    if (existsSync(kept)) return copied(kept, data);
    const words = ['--auth=trust', '--username=postgres', '--encoding=UTF8', '--locale=C', '--no-sync'];
    await this.run('initdb', [`--pgdata=${data}`, ...words]);
    mkdirSync(EMPTY_DATABASES, { recursive: true });
    const making = mkdtempSync(join(EMPTY_DATABASES, 'making-'));
    await copied(data, join(making, 'data'));
    // Another test file may have finished first; its folder has the same content.
    if (!existsSync(kept)) renameSync(join(making, 'data'), kept);
    rmSync(making, { recursive: true, force: true });
  }

  #command(program: string, words: readonly string[]): [string, ...string[]] {
    const path = join(this.#bin, program);
    const died = [...this.#place.under, 'setpriv', '--pdeathsig', 'KILL'];
    if (process.getuid?.() !== 0) return [...died, path, ...words] as [string, ...string[]];
    const user = [`--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'];
    // The shared memory of a killed server goes with its namespace.
    return ['unshare', '--ipc', ...died, ...user, path, ...words];
  }
}

/** With owners and modes, on which PostgreSQL insists. */
async function copied(from: string, to: string): Promise<void> {
  await promisify(execFile)('cp', ['--archive', from, to]);
}

async function placeOf({ place }: { readonly place?: Place | undefined }): Promise<Place> {
  const [port = 0] = place ? [] : await freePorts(1);
  return place ?? { host: '127.0.0.1', port, under: [] };
}

function signalTo(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // it has ended meanwhile
  }
}
