import { type ChildProcess, spawn } from 'node:child_process';
import { on, once } from 'node:events';
import { join } from 'node:path';
import { discard, evidenceFolder, keepOutput } from '../evidence.ts';
import { cached } from './cache.ts';
import { reportIfCrashed } from './crash.ts';
import { freePorts } from './etcd.ts';
import { missingProgram, pathOf } from './tools.ts';

const redisBinary = (): string => pathOf('redis-server') ?? join(cached('redis'), 'usr/bin/redis-server');

/** For the `skip` of a test that needs Redis. */
export const missingRedis = (): string | false => missingProgram(redisBinary);

/** A real Redis that stores nothing on disk. */
export class RedisServer {
  readonly url: string;
  readonly #child: ChildProcess;
  readonly #folder: string;

  private constructor(child: ChildProcess, folder: string, port: number) {
    this.#child = child;
    this.#folder = folder;
    this.url = `redis://127.0.0.1:${port}`;
  }

  static async start(): Promise<RedisServer> {
    const [port = 0] = await freePorts(1);
    const folder = evidenceFolder('ippool-redis-');
    const words = ['--port', String(port), '--bind', '127.0.0.1', '--save', '', '--dir', folder];
    const child = spawn(redisBinary(), words, { stdio: ['ignore', 'pipe', 'inherit'] });
    child.on('exit', (_code, signal) => reportIfCrashed('Redis', signal));
    keepOutput(child, 'redis', folder);
    for await (const [text] of on(child.stdout, 'data', { close: ['end'] })) {
      if (/Ready to accept/.test(String(text))) break;
    }
    return new RedisServer(child, folder, port);
  }

  /** Stops to respond, as a machine that swaps does; connections stay open. */
  pause(): void {
    this.#child.kill('SIGSTOP');
  }

  resume(): void {
    this.#child.kill('SIGCONT');
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      const ended = once(this.#child, 'exit');
      this.#child.kill('SIGKILL');
      await ended;
    }
    discard(this.#folder);
  }
}
