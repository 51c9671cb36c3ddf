import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { RealHost } from './host.ts';

/**
 * The LAN 10.1.0.0/24, which outlives its hosts. The switch has the router's address .1, and the host `hvN` has 10.1.0.1N on its bridge
 * br0, also after a reboot.
 */
export class Switch {
  /** Keeps a network namespace until its standard input closes. */
  readonly #holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat'], { stdio: ['pipe', 'pipe', 'inherit'] });

  static async make(): Promise<Switch> {
    const made = new Switch();
    await once(made.#holder.stdout, 'readable');
    made.#ip('link add switch up address 02:00:00:00:00:ff type bridge');
    made.#ip('address add 10.1.0.1/24 dev switch');
    return made;
  }

  /** Configures the network of a new host, and plugs it in. */
  async add(host: RealHost, number: number): Promise<void> {
    await host.write(
      '/etc/systemd/system/lan.service',
      `[Unit]
      Before=network.target
      [Service]
      Type=oneshot
      RemainAfterExit=yes
      ExecStart=ip link add br0 up address 02:00:00:00:00:0${number} type bridge
      ExecStart=ip address add 10.1.0.1${number}/24 dev br0
      ExecStart=ip route add default via 10.1.0.1
      [Install]
      WantedBy=multi-user.target\n`,
    );
    await host.run('systemctl enable --now lan');
    await this.plugIn(host);
  }

  async plugIn(host: RealHost): Promise<void> {
    this.#ip(`link add ${host.name} up master switch type veth peer name lan0 netns ${host.pid}`);
    await host.until('ip link set lan0 master br0 up');
  }

  /** The cable goes first, because a machine without power does not close its connections. */
  async cutPower(host: RealHost): Promise<void> {
    this.#ip(`link delete ${host.name}`);
    await host.kill();
  }

  async powerOn(host: RealHost): Promise<void> {
    await host.boot();
    await this.plugIn(host);
  }

  close(): void {
    this.#holder.stdin.end();
  }

  #ip(line: string): void {
    execFileSync('nsenter', ['--target', String(this.#holder.pid), '--net', 'ip', ...line.split(' ')]);
  }
}
