import { type ChildProcess, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { discard, evidenceFolder, keepOutput } from '../evidence.ts';
import { libraries } from './libraries.ts';
import { cached } from './cache.ts';
import type { Place } from './postgres.ts';
import { missingProgram } from './tools.ts';

/** For the `skip` of a test that needs PgBouncer. @throws Error with the same text when CI is set */
export function missingPgBouncer(): string | false {
  return missingProgram(() => cached('pgbouncer'));
}

/** A PgBouncer in transaction mode, in front of one server: a connection to it has another one to the server for each transaction. */
export class PgBouncer {
  readonly place: Place;
  readonly #folder = evidenceFolder('ippool-pgbouncer-');
  #child: ChildProcess | undefined;

  constructor(place: Place, server: { readonly host: string; readonly port: number }) {
    this.place = place;
    const lines = [
      '[databases]',
      `* = host=${server.host} port=${server.port} user=postgres`,
      '[pgbouncer]',
      'pool_mode = transaction',
      `listen_addr = ${place.host}`,
      `listen_port = ${place.port}`,
      'unix_socket_dir =',
      'auth_type = any',
      'user = nobody', // it refuses to run as root
      'server_login_retry = 1', // otherwise it refuses connections for 15 s after the server was away
    ];
    writeFileSync(this.#config, `${lines.join('\n')}\n`);
  }

  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  /** For a superuser; `pgbouncer` is its console. */
  url(database = 'postgres'): string {
    return `postgresql://postgres@${this.place.host}:${this.place.port}/${database}`;
  }

  start(): void {
    const root = cached('pgbouncer');
    const path = join(root, 'usr/sbin/pgbouncer');
    const [program, ...words] = [...this.place.under, 'setpriv', '--pdeathsig', 'KILL', path, this.#config];
    const env = { ...process.env, ...libraries(root) };
    this.#child = spawn(program, words, { env, stdio: ['ignore', 'ignore', 'pipe'] });
    keepOutput(this.#child, 'pgbouncer', this.#folder);
  }

  async kill(): Promise<void> {
    const child = this.#child;
    if (!child) return;
    const ended = new Promise((resolve) => child.on('close', resolve));
    child.kill('SIGKILL');
    await ended;
    this.#child = undefined;
  }

  async stop(): Promise<void> {
    await this.kill();
    discard(this.#folder);
  }

  get #config(): string {
    return join(this.#folder, 'pgbouncer.ini');
  }
}
