import assert from 'node:assert/strict';
import { type ChildProcess, execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { removeAbandonedV1 } from '../support/cgroup.ts';
import { keepOutput } from '../support/evidence.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { until } from '../support/until.ts';
import type { ImageConfig } from './buildah.ts';
import type { RunOptions } from './run-options.ts';

interface Output {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

interface BoxOptions extends RunOptions {
  readonly image: ImageConfig;
  /** The unpacked image. */
  readonly root: string;
  /** The host's folder for the image's volume. */
  readonly volume: string;
}

/** A container under runc, the runtime of Docker. Its network has only a loopback interface. */
export class Box {
  /** Resolves when process 1 has ended. */
  readonly exited: Promise<Output>;
  /** Its name is also that of the container and of its control groups. */
  readonly #bundle = mkdtempSync(join(tmpdir(), `ippool-test-${process.pid}-`));
  readonly #id = basename(this.#bundle);
  readonly #image: ImageConfig;
  readonly #runtime: ChildProcess;
  #log = '';
  #commands = 0;

  /** Starts the image's entry point. */
  constructor(options: BoxOptions) {
    removeAbandonedV1();
    this.#image = options.image;
    writeFileSync(join(this.#bundle, 'config.json'), JSON.stringify(specOf(options)));
    const running = this.#runc(['run', '--bundle', this.#bundle, '--pid-file', this.#pidFile('init'), this.#id], 0);
    this.exited = running;
    this.#runtime = running.child;
    keepOutput(running.child, 'ippool');
    running.child.stdout?.on('data', (text: string) => (this.#log += text));
  }

  /** The host's ID of process 1. */
  get pid(): number {
    return Number(readFileSync(this.#pidFile('init'), 'utf8'));
  }

  /** The host's ID of the latest command of {@link exec}. Throws until that command has started. */
  get execPid(): number {
    return Number(readFileSync(this.#pidFile(`exec-${this.#commands}`), 'utf8'));
  }

  async untilReady(): Promise<void> {
    await until(
      () => (this.#log.includes('"ready on ') && existsSync(this.#pidFile('init'))) || this.#runtime.exitCode !== null,
    );
    if (this.#runtime.exitCode !== null) assert.fail((await this.exited).stderr);
  }

  /** Runs a command as `docker exec` does. */
  exec(command: readonly string[]): Promise<Output> {
    return this.#runc(['exec', '--pid-file', this.#pidFile(`exec-${++this.#commands}`), this.#id, ...command]);
  }

  /** Runs a program of the host in the container's network, and returns its output. It must succeed. */
  async inNetwork(...command: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await collect('nsenter', ['--target', String(this.pid), '--net', ...command]);
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  }

  /** The container's IDs of all its processes. Unlike `runc ps`, this includes zombies. */
  processes(): number[] {
    return readdirSync(`/proc/${this.pid}/root/proc`).map(Number).filter(Number.isInteger);
  }

  /** Sends the image's stop signal, and returns the exit code. */
  async stop(): Promise<number | null> {
    await this.#runc(['kill', this.#id, this.#image.StopSignal ?? 'SIGTERM']);
    await until(() => this.#runtime.exitCode !== null);
    return this.#runtime.exitCode;
  }

  /** Kills the container if it still runs. runc then removes its control groups. */
  async remove(): Promise<void> {
    await this.#runc(['kill', this.#id, 'SIGKILL']);
    await this.exited;
    rmSync(this.#bundle, { recursive: true });
  }

  #pidFile(name: string): string {
    return join(this.#bundle, `${name}.pid`);
  }

  #runc(args: readonly string[], timeout?: number): ReturnType<typeof collect> {
    return collect('runc', ['--root', join(this.#bundle, 'state'), ...args], timeout);
  }
}

/** The variables of an image, as an object. */
export function environmentOf({ Env = [] }: ImageConfig): Record<string, string> {
  return Object.fromEntries(
    Env.map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)] as const),
  );
}

/** Returns the container's config.json, as the OCI runtime specification defines it. */
function specOf({ image, root, volume, ...options }: BoxOptions): object {
  const [uid, gid] = (image.User ?? '0:0').split(':').map(Number);
  const capabilities = options.capabilities.map((name) => `CAP_${name}`);
  return {
    ociVersion: '1.0.2',
    root: { path: root, readonly: options.isReadOnly },
    process: {
      user: { uid, gid },
      cwd: join('/', image.WorkingDir ?? ''),
      args: [...(image.Entrypoint ?? []), ...options.args],
      env: Object.entries({ ...environmentOf(image), ...options.env }).map((entry) => entry.join('=')),
      capabilities: { bounding: capabilities, effective: capabilities, permitted: capabilities },
      noNewPrivileges: options.noNewPrivileges,
    },
    mounts: [
      { destination: '/proc', type: 'proc', source: 'proc' },
      { destination: '/dev', type: 'tmpfs', source: 'tmpfs', options: ['mode=755'] },
      { destination: '/sys', type: 'sysfs', source: 'sysfs', options: ['ro'] },
      { destination: '/sys/fs/cgroup', type: 'cgroup', source: 'cgroup', options: ['ro'] },
      { destination: Object.keys(image.Volumes ?? {})[0], type: 'bind', source: volume, options: ['bind'] },
    ],
    linux: {
      namespaces: ['cgroup', 'ipc', 'mount', 'network', 'pid', 'uts'].map((type) => ({ type })),
      resources: { pids: { limit: options.pids ?? -1 } },
    },
  };
}

/** @param timeout in milliseconds; 0 means no limit */
function collect(
  program: string,
  args: readonly string[],
  timeout = LIMIT_MS,
): Promise<Output> & { child: ChildProcess } {
  let child!: ChildProcess;
  const output = new Promise<Output>((resolve) => {
    child = execFile(program, args, { env: { PATH: process.env.PATH }, timeout }, (_, stdout, stderr) => {
      resolve({ code: child.exitCode, stdout, stderr });
    });
  });
  return Object.assign(output, { child });
}
