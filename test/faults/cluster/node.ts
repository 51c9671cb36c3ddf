import { REAL_LIMITS_ENV } from '../../support/limit.ts';
import { type Server, startServer } from '../../support/server.ts';
import { eventually } from '../../support/until.ts';
import type { Machine } from './network.ts';

/** The program of a node: a command prefix and arguments, the same at each start. */
export interface NodeProgram {
  readonly words: readonly [string, ...string[]];
  readonly args: readonly string[];
}

/** Each node has a machine of its own. The port is the same at each start, so clients also reach a node that is still starting. */
const PORT = 8080;

/** One ippool process on its own machine. */
export class Node {
  readonly name: string;
  readonly machine: Machine;
  readonly #program: NodeProgram;
  #server: Server | undefined;
  #started: Server | undefined;

  constructor(name: string, machine: Machine, program: NodeProgram) {
    this.name = name;
    this.machine = machine;
    this.#program = program;
  }

  get url(): string {
    return `http://${this.machine.host}:${PORT}`;
  }

  get pid(): number {
    return this.#server?.pid ?? 0;
  }

  /** Its log since its last start, also when it has ended. */
  get output(): string {
    return this.#started ? this.#started.stdout() + this.#started.stderr() : '';
  }

  /** Resolves with its exit code when it has ended by itself. */
  async ended(): Promise<number | null> {
    return (await this.#server?.exited)?.code ?? null;
  }

  /** Resolves when it is ready. @param env variables in addition to PATH */
  async start(env: Readonly<Record<string, string>> = {}): Promise<void> {
    const { words, args } = this.#program;
    const command = [...this.machine.under, 'setpriv', '--pdeathsig', 'KILL', ...words] as [string, ...string[]];
    this.#server = await startServer({
      command,
      port: PORT,
      args: ['--host', this.machine.host, '--limits', 'shared', ...args],
      env: { IPPOOL_INSECURE_NO_AUTH: 'true', ...REAL_LIMITS_ENV, ...env },
    });
    const server = this.#server;
    this.#started = server;
    void server.exited.then(() => {
      if (this.#server === server) this.#server = undefined;
    });
  }

  /** Starts it until that succeeds: a node may exit when it finds no database. */
  async startWithRetry(env: Readonly<Record<string, string>> = {}): Promise<void> {
    await eventually(() => this.start(env), { everyMs: 200, limitMs: 20_000 });
  }

  /** Sends a signal. Waits for the exit if the signal terminates. */
  async kill(signal: NodeJS.Signals): Promise<void> {
    const server = this.#server;
    if (!server) return;
    if (signal === 'SIGSTOP' || signal === 'SIGCONT') server.child.kill(signal);
    else await server.kill(signal);
  }
}
