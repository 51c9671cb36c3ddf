import { Chroot } from '../../../../support/programs/chroot.ts';

/** A machine with the interface `wire`, at whose other end is a second machine. Each is a network namespace. */
export class Wire {
  readonly chroot: Chroot;
  /** With it, `ip` runs on the first machine. */
  readonly environment: { readonly PATH: string };

  private constructor(chroot: Chroot) {
    this.chroot = chroot;
    this.environment = { PATH: chroot.pathWith('ip') };
  }

  static async start(): Promise<Wire> {
    const chroot = await Chroot.start({ name: 'neighbor', network: 'own' });
    await chroot.run(`
      ip link set lo up
      busybox unshare -n sh -c 'echo $$ > other.pid; exec sleep infinity' > /dev/null 2>&1 &`);
    await chroot.until('test -s other.pid');
    await chroot.run(`
      ip link add name wire address 02:00:00:00:00:01 type veth peer name wire address 02:00:00:00:00:02 netns $(cat other.pid)
      ip link set wire up`);
    const wire = new Wire(chroot);
    await wire.runOnOther('ip link set wire up');
    return wire;
  }

  async runOnOther(line: string): Promise<void> {
    await this.chroot.run(`busybox nsenter -t $(cat other.pid) -n ${line}`);
  }

  /** Resolves when the address has responded to the first machine. */
  async ping(ip: string): Promise<void> {
    await this.chroot.until(`busybox ping -c 1 -W 1 ${ip}`);
  }
}
