import assert from 'node:assert/strict';
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Finished } from '../../support/cli.ts';
import { discard, evidenceFolder, keepOutput } from '../../support/evidence.ts';
import { LIMIT_MS } from '../../support/limit.ts';
import { cached } from '../../support/programs/cache.ts';
import { missingProgram } from '../../support/programs/tools.ts';
import { missingRealHost } from '../host.ts';
import { HostShell } from '../shell.ts';
import { makeDisk } from './disk.ts';

/** Under emulation, setup alone takes minutes. */
export const EMULATED_LIMIT_MS = 10 * LIMIT_MS;

const KERNEL_FLAGS =
  'console=ttyS0 panic=-1 mitigations=off cryptomgr.notests tsc=reliable no_timer_check systemd.getty_auto=no';

/** For `skip`: why such a host cannot be booted, or false. */
export function missingEmulatedHost(): string | false {
  return missingRealHost() || missingProgram(() => cached('real-host-kernel'));
}

/**
 * The real host's Debian 13 with its own kernel, in which AppArmor enforces the profiles of libvirt and dnsmasq. QEMU emulates it
 * without KVM and without a network device. It runs one command at a time, from its second serial port.
 */
export class EmulatedHost extends HostShell {
  readonly #folder = evidenceFolder('emulated-host-');
  #qemu!: ChildProcessWithoutNullStreams;
  #exited!: Promise<unknown>;
  #lines!: AsyncIterator<string, undefined>;

  /** @param shared files of this machine, by their names in the host's /srv */
  static async make(shared: Readonly<Record<string, string>>): Promise<EmulatedHost> {
    const host = new EmulatedHost();
    await makeDisk(host.#folder, shared);
    await host.boot().catch(async (error: unknown) => {
      await host.stop();
      throw error;
    });
    return host;
  }

  async attempt(lines: string, limitMs = EMULATED_LIMIT_MS): Promise<Finished> {
    this.#qemu.stdin.write(`${limitMs / 1000} ${Buffer.from(lines).toString('base64')}\n`);
    const [code, stdout, stderr] = (await this.#nextLine()).split(',');
    const decoded = (text = '') => Buffer.from(text, 'base64').toString();
    return { code: Number(code), stdout: decoded(stdout), stderr: decoded(stderr) };
  }

  protected consoleLog(): string {
    return readFileSync(join(this.#folder, 'console.log'), 'utf8');
  }

  async #nextLine(): Promise<string> {
    const { value } = await this.#lines.next();
    return value ?? assert.fail('QEMU has exited; see qemu.log and console.log');
  }

  async boot(): Promise<void> {
    const root = `${cached('real-host')}/root`;
    const script = `mount --bind . ${root}/mnt
      exec chroot ${root} qemu-system-x86_64 -nodefaults -display none -no-reboot -accel tcg -m 2048 \\
        -kernel /mnt/vmlinuz -initrd /mnt/initrd.cpio -append '${KERNEL_FLAGS}' \\
        -drive file=/mnt/disk.raw,format=raw,if=virtio,cache=unsafe -device virtio-rng-pci \\
        -chardev file,id=console,path=/mnt/console.log,append=on -serial chardev:console -serial stdio`;
    this.#qemu = spawn('unshare', ['--mount', '--net', 'sh', '-ec', script], { cwd: this.#folder });
    this.#exited = once(this.#qemu, 'close');
    this.#lines = createInterface(this.#qemu.stdout)[Symbol.asyncIterator]();
    keepOutput(this.#qemu, 'qemu', this.#folder);

    assert.equal(await this.#nextLine(), 'ready');
    await this.run(`systemctl is-system-running --wait | grep -E 'running|degraded'`);
  }

  /** Loses whatever the host's kernel has not yet sent to the disk. Unlike a real disk, this one never reorders writes. */
  async cutPower(): Promise<void> {
    this.#qemu.kill('SIGKILL');
    await this.#exited;
  }

  async stop(): Promise<void> {
    await this.cutPower();
    discard(this.#folder);
  }
}
