import assert from 'node:assert/strict';
import { type ChildProcess, execFile, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { machine } from 'node:os';
import { basename, join } from 'node:path';
import { Cgroup } from '../support/cgroup.ts';
import type { Finished } from '../support/cli.ts';
import { discard, evidenceFolder, keepOutput } from '../support/evidence.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { cached } from '../support/programs/cache.ts';
import { CHEAPER_STARTS } from '../support/programs/hypervisor.ts';
import { missingMachine, quoted } from '../support/programs/machine.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { sized } from '../support/size.ts';
import { ENVIRONMENT, HostShell } from './shell.ts';

/** systemd's generators take half the CPU time of each reload of the units, and the tests need only the one for /etc/fstab. */
const REMOVE_GENERATORS = 'find /usr/lib/systemd/system-generators -type f ! -name systemd-fstab-generator -delete';

/** Lines of shell that make a new host cheaper. */
const SAVINGS = sized(`${CHEAPER_STARTS}\n${REMOVE_GENERATORS}`, CHEAPER_STARTS);

/** For `skip`: why a host cannot be booted, or false. */
export function missingRealHost(): string | false {
  return missingMachine() || missingProgram(() => ['real-host-tools', 'real-host'].map(cached));
}

/** What a host needs to run a container engine. */
interface Engine {
  /** Unpacked packages, which become a part of the host's root. Colons separate several folders. */
  readonly packages: string;
  /** The engine mounts overlays in this folder, so it cannot be on the host's own overlay. */
  readonly dataFolder: string;
  /** A folder of this machine that the host can write to as /mnt, for data that must not be in memory. */
  readonly disk?: string;
}

/**
 * Debian 13 with systemd as process 1 and libvirt, but without Node.js, in systemd-nspawn. Its network has no way out. All its
 * changes are kept in memory, and survive a reboot. scripts/test-host.sh builds it.
 */
export class RealHost extends HostShell {
  readonly name: string;
  readonly #folder = evidenceFolder('host-');
  readonly #shared: Readonly<Record<string, string>>;
  readonly #engine: Engine | undefined;
  /**
   * Keeps a mount namespace with a tmpfs for the host's changes, until its standard input closes. The temporary folder cannot hold
   * them: in a container it is on an overlay, which cannot be the upper layer of another.
   */
  readonly #layers = spawn(
    'unshare',
    ['--mount', 'sh', '-ec', 'mkdir layers; mount -t tmpfs none layers; echo; exec cat'],
    { cwd: this.#folder, stdio: ['pipe', 'pipe', 'inherit'] },
  );
  #cgroup!: Cgroup;
  #nspawn!: ChildProcess;
  #exited!: Promise<unknown>;

  private constructor(shared: Readonly<Record<string, string>>, name: string, engine: Engine | undefined) {
    super();
    this.#shared = shared;
    this.#engine = engine;
    this.name = name;
  }

  /** @param shared files and folders of this machine that the host can read, by their names in its /srv */
  static async make(shared: Readonly<Record<string, string>>, name = 'hv1', engine?: Engine): Promise<RealHost> {
    const host = new RealHost(shared, name, engine);
    await once(host.#layers.stdout, 'readable');
    await host.boot().catch(async (error: unknown) => {
      await host.stop();
      throw error;
    });
    return host;
  }

  attempt(lines: string, limitMs = 3 * LIMIT_MS): Promise<Finished> {
    const pid = this.#init();
    if (pid === undefined) return Promise.resolve({ code: 1, stdout: '', stderr: 'The host is not running' });
    const args = [
      '--target',
      pid,
      '--all',
      '--root',
      '--wdns=/root',
      'env',
      '-i',
      ...ENVIRONMENT,
      'bash',
      '-ec',
      lines,
    ];
    return new Promise((resolve) => {
      execFile('nsenter', args, { timeout: limitMs }, (error, stdout, stderr) => {
        resolve({ code: error === null ? 0 : Number(error.code ?? 1), stdout, stderr });
      }).stdin?.end();
    });
  }

  protected consoleLog(): string {
    return readFileSync(join(this.#folder, 'console.log'), 'utf8');
  }

  /** The ID of the host's process 1 on this machine, which also names its namespaces. */
  get pid(): number {
    return Number(this.#init() ?? assert.fail(`${this.name} is not running`));
  }

  /** Connects two hosts with a cable, whose interface is `lan0` on both. */
  connect(other: RealHost): void {
    const link = `ip link add lan0 type veth peer name lan0 netns ${other.#init()}`;
    execFileSync('nsenter', ['--target', this.#init()!, '--net', ...link.split(' ')]);
  }

  async reboot(): Promise<void> {
    await this.attempt('systemctl poweroff');
    await this.#exited;
    this.#cgroup.remove();
    await this.boot();
  }

  /** Ends all processes at once, as a power cut does. Unlike a power cut, it loses no writes. */
  async kill(): Promise<void> {
    process.kill(this.pid, 'SIGKILL');
    await this.#exited;
    this.#cgroup.remove();
  }

  async stop(): Promise<void> {
    const pid = this.#init();
    if (pid === undefined) {
      this.#nspawn.kill();
    } else {
      this.#keepFiles(pid);
      process.kill(Number(pid), 'SIGKILL');
    }
    await this.#exited;
    this.#cgroup.remove();
    this.#layers.stdin.end();
    discard(this.#folder);
  }

  /** Copies the files of ippool and libvirt's logs out of the host, whose file system ends with it. */
  #keepFiles(pid: string): void {
    const paths = 'etc/ippool var/lib/ippool* var/lib/private var/log/libvirt';
    // A host may lack any of them, so the exit code does not matter.
    spawnSync('sh', ['-c', `cd /proc/${pid}/root && cp --recursive --parents ${paths} ${quoted(this.#folder)}`]);
  }

  async boot(): Promise<void> {
    const tools = cached('real-host-tools');
    const lower = [`${cached('real-host')}/root`];
    const flags = Object.entries(this.#shared).map(([name, path]) => quoted(`--bind-ro=${path}:/srv/${name}`));
    if (this.#engine !== undefined) {
      lower.push(this.#engine.packages);
      // runc gives each container a keyring.
      flags.push(`--bind="$PWD"/layers/engine:${this.#engine.dataFolder}`, '--system-call-filter=@keyring');
      if (this.#engine.disk !== undefined) flags.push(quoted(`--bind=${this.#engine.disk}:/mnt`));
    }
    this.#cgroup = new Cgroup(basename(this.#folder));
    // The second mount hides a hierarchy of cgroup v1, on which systemd refuses to boot.
    const script = `exec >> console.log 2>&1
      echo $$ > ${this.#cgroup.path}/cgroup.procs
      mount -t tmpfs none /run
      mount -t cgroup2 none /sys/fs/cgroup
      mkdir -p layers/upper layers/work layers/engine root
      mount -t overlay none -o lowerdir=${lower.join(':')},upperdir=layers/upper,workdir=layers/work root
      sed -i '/^hv1$\\|^127/s/hv1/${this.name}/' root/etc/hostname root/etc/hosts
      [ -e layers/prepared ] || chroot root sh -ec ${quoted(SAVINGS)}
      touch layers/prepared
      echo ${this.name} | md5sum | cut -c -32 > root/etc/machine-id
      LD_LIBRARY_PATH=${tools}/usr/lib/${machine()}-linux-gnu/systemd exec ${tools}/usr/bin/systemd-nspawn --quiet --boot \\
        --directory root --machine ${this.name} --register=no --keep-unit --private-network --resolv-conf=off --timezone=off \\
        --link-journal=no --console=read-only --system-call-filter=bpf ${flags.join(' ')}`;
    const enter = ['--target', String(this.#layers.pid), '--mount', '--wd'];
    this.#nspawn = spawn('nsenter', [...enter, 'unshare', '--mount', '--net', 'sh', '-ec', script], {
      stdio: 'ignore',
    });
    this.#exited = once(this.#nspawn, 'exit');
    await this.until(`systemctl is-system-running | grep -E 'running|degraded'`, 2 * LIMIT_MS);
    // Without setsid, nsenter would stop itself when the shutdown stops journalctl, and the host could never end.
    const journal = ['setsid', '--fork', 'journalctl', '--boot', '--follow', '--no-tail', '--output', 'short-precise'];
    const follower = spawn('nsenter', ['--target', this.#init()!, '--mount', '--pid', '--root', ...journal], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    keepOutput(follower, 'journal', this.#folder);
  }

  /** The host's process 1, as seen from outside. Until it runs systemd, it may still see the files of this machine. */
  #init(): string | undefined {
    const { pid } = this.#nspawn;
    try {
      const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g);
      return children?.find((child) => readFileSync(`/proc/${child}/comm`, 'utf8') === 'systemd\n');
    } catch {
      return undefined;
    }
  }
}
