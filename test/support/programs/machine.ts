import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Finished } from '../cli.ts';
import { discard, evidenceFolder } from '../evidence.ts';
import { until } from '../until.ts';
import { cached } from './cache.ts';
import { reportIfCrashed } from './crash.ts';
import { etcdBinary } from './etcd-binary.ts';
import { assertAllReplay } from '../replay/replay.ts';
import { MAIN } from '../server.ts';
import { BASE_PROGRAMS, MOUNT_USR, otherPrograms, PROGRAM_FOLDERS } from './own-usr.ts';
import { missingTools, pathOf } from './tools.ts';
import { LIMIT_MS } from '../limit.ts';

const TOOLS = {
  unshare: 'util-linux',
  nsenter: 'util-linux',
  mount: 'mount',
  ip: 'iproute2',
  curl: 'curl',
  perl: 'perl-base',
};

/** The most that the duration of a failed attempt adds to the pause before the next one. */
const MAX_PAUSE_MS = 1000;

/**
 * Process 1 of a machine. It reaps orphans such as QEMU, and prints the signal and the name of each. It ends after an hour, in case its test
 * was killed.
 */
const REAPER = String.raw`
  use Config;
  my @signals = split ' ', $Config{sig_name};
  sub contents { open my $file, '<', shift or return ''; <$file> // '' }
  $| = 1;
  $SIG{CHLD} = sub {}; # ends the sleep
  while (time < $^T + 3600) {
    for my $pid (split ' ', contents '/proc/1/task/1/children') {
      my ($name) = contents("/proc/$pid/stat") =~ /\((.*)\) Z /s or next;
      print "SIG$signals[$? & 127] $name\n" if waitpid($pid, 1) > 0;
    }
    select undef, undef, undef, 0.1;
  }`;

/** For `skip`: why such a machine cannot be made, or false. */
export function missingMachine(more: Readonly<Record<string, string>> = {}): string | false {
  const missing = missingTools({ ...TOOLS, ...more });
  if (missing !== false) return missing;
  return process.getuid?.() !== 0 && 'network namespaces need root';
}

/**
 * An isolated machine with its own ports, processes, and host name. It runs the commands of a guide literally, with `ippool` and
 * `etcd` on the PATH and on any port that they name. Its processes exit when it is removed.
 *
 * It has only a base set of programs and those that its test names, both on its PATH and in its /usr, which it may change.
 */
export class Machine {
  /** The working directory of the commands. */
  readonly folder = evidenceFolder('ippool-machine-');
  readonly #init: ChildProcess;
  readonly #env: Readonly<Record<string, string>>;
  /** Resolves with whether the machine has started. */
  readonly #started: Promise<boolean>;

  private constructor(programs: readonly string[], layers: readonly string[], env: object) {
    const bin = join(this.folder, 'bin');
    mkdirSync(bin);
    writeFileSync(join(bin, 'ippool'), `#!/bin/sh\nexec '${process.execPath}' '${MAIN}' "$@"\n`, { mode: 0o755 });
    symlinkSync(etcdBinary(), join(bin, 'etcd'));
    symlinkSync(process.execPath, join(bin, 'node'));
    for (const name of programs) {
      const isInUsr = layers.some((layer) => PROGRAM_FOLDERS.some((folder) => existsSync(join(layer, folder, name))));
      const path = isInUsr ? undefined : pathOf(name);
      if (path !== undefined) symlinkSync(path, join(bin, name));
    }
    const temporary = join(this.folder, 'tmp');
    mkdirSync(temporary);
    // The last two are links into /usr here, but not in a chroot of unpacked packages.
    const PATH = [bin, ...PROGRAM_FOLDERS.map((folder) => `/usr/${folder}`), '/sbin', '/bin'].join(':');
    this.#env = { PATH, TMPDIR: temporary, HOME: this.folder, ...env };

    // Killing process 1 of a PID namespace kills all others.
    const words = ['--net', '--pid', '--uts', '--mount-proc', '--fork', '--kill-child', 'sh', '-ec'];
    const script = `${MOUNT_USR}; ip link set lo up; echo started; exec perl -e "$0"`;
    const init = spawn('unshare', [...words, script, REAPER, layers.join(':')], {
      cwd: this.folder,
      env: this.#env,
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    this.#init = init;
    const hidden = otherPrograms(layers, [...programs, 'etcd', basename(process.execPath)]);
    init.stdin.on('error', () => undefined).end(hidden.join('\n'));
    const lines = createInterface(init.stdout).on('line', (line) => {
      const [signal = '', name = ''] = line.split(' ');
      if (name.startsWith('qemu-system')) reportIfCrashed('QEMU', signal);
    });
    this.#started = new Promise((resolve) => {
      lines.once('line', () => resolve(true)).once('close', () => resolve(false));
    });
  }

  /**
   * @param programs the programs that it has besides {@link BASE_PROGRAMS}
   * @param packages entries of the cache whose /usr is merged into that of the machine
   * @param env further variables for all its processes
   */
  static async make(programs: readonly string[] = [], packages: readonly string[] = [], env = {}): Promise<Machine> {
    const layers = ['/usr', ...packages.map((name) => join(cached(name), 'usr'))];
    const machine = new Machine([...BASE_PROGRAMS, ...programs], layers, env);
    if (await machine.#started) return machine;
    discard(machine.folder);
    throw new Error('The machine did not start; its error output is above');
  }

  /** Runs a line of shell until it exits. */
  async run(line: string): Promise<Finished> {
    const [program, words] = await this.#words(line);
    return new Promise((resolve) => {
      const options = { cwd: this.folder, env: this.#env, timeout: LIMIT_MS };
      execFile(program, words, options, (error, stdout, stderr) => {
        resolve({ code: error === null ? 0 : ((error as { code?: number }).code ?? 1), stdout, stderr });
      });
    });
  }

  /** Starts a line of shell. Its output goes to a file in the folder. */
  async start(line: string, log: string): Promise<void> {
    await this.run(`setsid sh -c ${quoted(`exec ${line}`)} > ${log} 2>&1 < /dev/null &`);
  }

  /** Repeats a line of shell until it succeeds. A slow line, such as a command of ippool, is repeated less often. */
  async until(line: string): Promise<void> {
    let output = '';
    let pauseMs = 0;
    const succeeds = async () => {
      await sleep(pauseMs);
      const start = performance.now();
      const { code, stdout, stderr } = await this.run(line);
      pauseMs = Math.min(2 * (performance.now() - start), MAX_PAUSE_MS);
      output = stdout + stderr;
      return code === 0;
    };
    const details = async () => `${output}\n${(await this.run('tail -n 20 *.log')).stdout}`;
    await until(line, succeeds, { everyMs: 150, details });
  }

  async stop(): Promise<void> {
    const ended = new Promise((resolve) => this.#init.on('close', resolve));
    this.#init.kill('SIGKILL');
    await ended;
    try {
      await assertAllReplay(this.folder);
    } finally {
      discard(this.folder);
    }
  }

  async #words(line: string): Promise<[string, string[]]> {
    const pid = await this.pid();
    return [
      'nsenter',
      ['-t', pid, '-n', '-p', '-m', '-u', '--', 'bash', '-c', `cd ${quoted(this.folder)} && { ${line}\n}`],
    ];
  }

  /** The pid of process 1 of the machine, as seen from outside. */
  async pid(): Promise<string> {
    const own = String(this.#init.pid);
    return until(() => readFileSync(`/proc/${own}/task/${own}/children`, 'utf8').trim());
  }
}

/** Quotes text as one word of shell. */
export function quoted(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}
