import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { eventually } from '../until.ts';
import { cached } from './cache.ts';
import { discard, evidenceFolder } from '../evidence.ts';
import { LIMIT_MS } from '../limit.ts';
import { quoted } from './machine.ts';
import { missingProgram, missingTools } from './tools.ts';

const PATH = '/usr/sbin:/usr/bin:/sbin:/bin:/run/bin';

type ChrootName = 'guest' | 'libvirt' | 'neighbor' | 'openstack';

/** For `skip`: why a chroot cannot be started, or false. */
export function missingChroot(name: ChrootName): string | false {
  const missing = missingTools({ unshare: 'util-linux', nsenter: 'util-linux', mount: 'mount' });
  return (
    missing || missingProgram(() => cached(`chroot-${name}`)) || (process.getuid?.() !== 0 && 'namespaces need root')
  );
}

interface ChrootOptions {
  /** scripts/test-setup.sh lists the packages of each chroot. */
  readonly name: ChrootName;
  /** `own`: it has nothing but its own loopback interface. `host`: its servers listen on that of the tests. */
  readonly network: 'own' | 'host';
}

/**
 * Programs of Debian that run without being installed, with their own processes, mounts, and host name. All of these end with
 * the chroot, or with the test, even if that is killed.
 */
export class Chroot {
  /** What is /tmp and the working directory inside. */
  readonly folder: string;
  /** The ID of its first process, as seen from outside. The programs that it has spawned are children of that process. */
  readonly pid: number;
  readonly #init: ChildProcess;
  readonly #enter: readonly string[];

  private constructor(folder: string, init: ChildProcess, root: string) {
    this.folder = folder;
    this.#init = init;
    const pid = readFileSync(`/proc/${init.pid}/task/${init.pid}/children`, 'utf8').trim();
    this.pid = Number(pid);
    this.#enter = ['--target', pid, '--net', '--pid', '--mount', '--uts', '--', 'chroot', root, 'env', '--chdir=/tmp'];
  }

  static async start({ name, network }: ChrootOptions): Promise<Chroot> {
    const root = cached(`chroot-${name}`);
    const folder = evidenceFolder('ippool-chroot-');
    const script = [
      `cd ${quoted(root)}`,
      // What is written to these folders ends with the chroot, so that the cache stays as it was unpacked.
      `cp -a etc ${quoted(folder)}; mount --bind ${quoted(folder)}/etc etc; mount -t tmpfs none run; mount -t tmpfs none var`,
      'mkdir run/bin var/cache var/lib var/log var/tmp; ln -s /run var/run',
      `mount -t proc none proc; mount -t sysfs none sys; mount --rbind /dev dev; mount --bind ${quoted(folder)} tmp`,
      // Standard input ends with the test, and all processes of a PID namespace end with its first one. That one stays a shell,
      // which reaps orphans.
      'echo ready; cat; true',
    ];
    const namespaces = [...(network === 'own' ? ['--net'] : []), '--pid', '--mount', '--uts', '--fork'];
    const init = spawn('unshare', [...namespaces, 'sh', '-ec', script.join('\n')], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    await once(init.stdout, 'readable');
    if (init.stdout.read() === null) throw new Error(`The chroot in ${root} did not start`);
    // A test that fails before it can stop the chroot still ends.
    init.stdout.destroy();
    init.unref();
    return new Chroot(folder, init, root);
  }

  /** Runs lines of shell, and resolves with their output. @throws Error when one of them fails */
  async run(lines: string): Promise<string> {
    const options = { env: { PATH }, timeout: LIMIT_MS, maxBuffer: Infinity };
    return (await promisify(execFile)('nsenter', [...this.#enter, 'sh', '-ec', lines], options)).stdout;
  }

  /** Starts a line of shell. Its output goes to NAME.log in the folder. */
  async spawn(name: string, line: string): Promise<void> {
    await this.run(`${line} > ${name}.log 2>&1 < /dev/null &`);
  }

  /** Repeats a line of shell, or a function, until it succeeds. @throws Error with the end of all logs */
  async until(attempt: string | (() => Promise<unknown>)): Promise<void> {
    const succeed = typeof attempt === 'string' ? () => this.run(attempt) : attempt;
    await eventually(succeed, { everyMs: 100, details: () => this.logs() });
  }

  /** The last lines of each program that has been spawned. */
  logs(): Promise<string> {
    return this.run('tail -n 30 *.log || true');
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.folder, name), text);
  }

  /** A value for PATH outside, with which a command runs the program of that name inside. @param variables as NAME=VALUE */
  pathWith(program: string, ...variables: string[]): string {
    const bin = join(this.folder, 'bin');
    mkdirSync(bin, { recursive: true });
    const words = ['nsenter', ...this.#enter, ...variables, program].map(quoted).join(' ');
    writeFileSync(join(bin, program), `#!/bin/sh\nPATH=${PATH} exec ${words} "$@"\n`, { mode: 0o755 });
    return bin;
  }

  async stop(): Promise<void> {
    this.#init.ref();
    const closed = once(this.#init, 'close');
    this.#init.stdin?.end();
    await closed;
    discard(this.folder);
  }
}
