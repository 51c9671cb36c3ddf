import { type ChildProcess, execFile, spawn } from 'node:child_process';
import type { Socket } from 'node:dgram';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { PROGRAM_TIMEOUT_MS, type Programs } from '../setup/programs.ts';

/** The script that runs in the namespace. It passes a UDP socket to its parent, and exits with the parent, which removes the namespace. */
const CHILD = `
  const socket = require('node:dgram').createSocket('udp4');
  socket.bind(Number(process.argv[1]), () => process.send('', socket, () => socket.close()));
  process.on('message', () => {});`;

/** A temporary network namespace, and a UDP socket in it. */
export class Namespace {
  readonly socket: Socket;
  readonly #child: ChildProcess;
  readonly #programs: Programs;

  private constructor(child: ChildProcess, socket: Socket, programs: Programs) {
    this.socket = socket;
    this.#child = child;
    this.#programs = programs;
  }

  /** @param port the port of the socket; 0 for any @throws Error if this process may not create a namespace */
  static async open(port: number, programs: Programs): Promise<Namespace> {
    const child = spawn('unshare', ['--net', process.execPath, '--eval', CHILD, String(port)], {
      env: programs.environment,
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    const failure = async () => Promise.reject(new Error(child.stderr ? (await text(child.stderr)).trim() : ''));
    const [, socket] = (await Promise.race([once(child, 'message'), failure()])) as [string, Socket];
    return new Namespace(child, socket, programs);
  }

  /** The PID of the process in the namespace, which identifies the namespace to `ip` and `nsenter`. */
  get pid(): string {
    return String(this.#child.pid);
  }

  /** Runs a command in the namespace. @throws Error with the first line of its error output */
  async run(command: readonly string[], input: string): Promise<void> {
    const options = { env: this.#programs.environment, timeout: PROGRAM_TIMEOUT_MS };
    const running = promisify(execFile)('nsenter', ['--target', this.pid, '--net', '--', ...command], options);
    // A command that fails may not read all of its input.
    running.child.stdin?.on('error', () => undefined).end(input);
    await running.catch((cause: unknown) => {
      const { stderr = '', message } = cause as Error & { stderr?: string };
      throw new Error((stderr || message).trim().split('\n', 1).join(), { cause });
    });
  }

  /** Runs commands of `ip` in the namespace. @throws as {@link run} */
  configure(...commands: readonly string[]): Promise<void> {
    return this.run(['ip', '-batch', '-'], `${commands.join('\n')}\n`);
  }

  close(): void {
    this.socket.close();
    this.#child.kill();
  }
}
