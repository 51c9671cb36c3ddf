import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ComposeService } from '../support/compose-file.ts';
import { type Machine, quoted } from '../support/programs/machine.ts';

/** What the images run, before the command of a service, and the variables that they set. */
const IMAGES: readonly [image: RegExp, command: string, env: Readonly<Record<string, string>>][] = [
  [
    /^ippool(?::|$)/,
    'ippool',
    {
      NODE_ENV: 'production',
      IPPOOL_HOST: '::',
      IPPOOL_IN_IMAGE: 'true',
      IPPOOL_DATA: '/var/lib/ippool',
    },
  ],
  [/\/etcd:/, 'etcd', {}],
];

/**
 * The services of a compose file as processes instead of containers. Each has a network namespace with an address and a name,
 * the environment of the file, and its volume.
 */
export class ComposeProject {
  readonly #machine: Machine;
  readonly #services: Readonly<Record<string, ComposeService>>;

  private constructor(machine: Machine, services: Readonly<Record<string, ComposeService>>) {
    this.#machine = machine;
    this.#services = services;
  }

  static async make(machine: Machine, services: Readonly<Record<string, ComposeService>>): Promise<ComposeProject> {
    const project = new ComposeProject(machine, services);
    writeFileSync(join(machine.folder, 'hosts'), '');
    await project.#run('mount -t tmpfs tmpfs /run && mkdir /run/netns && mount --bind hosts /etc/hosts');
    await project.#run('ip link add br0 type bridge && ip addr add 10.9.0.254/24 dev br0 && ip link set br0 up');
    return project;
  }

  addressOf(name: string): string {
    return `10.9.0.${10 + Object.keys(this.#services).indexOf(name)}`;
  }

  /** Starts every service after those that it depends on. */
  async up(): Promise<void> {
    const names = this.#order();
    const hosts = names.map((name) => `${this.addressOf(name)} ${name}\n`);
    writeFileSync(join(this.#machine.folder, 'hosts'), `127.0.0.1 localhost\n${hosts.join('')}`);
    for (const [index, name] of names.entries()) {
      const link = `v${index}`;
      await this.#run(`ip netns add ${name} && ip link add ${link} type veth peer name eth0 netns ${name}`);
      await this.#run(`ip link set ${link} master br0 up && ip -n ${name} link set lo up`);
      await this.#run(`ip -n ${name} addr add ${this.addressOf(name)}/24 dev eth0 && ip -n ${name} link set eth0 up`);
    }
    for (const name of names) await this.#start(name);
  }

  #order(): string[] {
    const names = Object.keys(this.#services);
    const depth = (name: string): number => {
      return 1 + Math.max(0, ...Object.keys(this.#services[name]?.depends_on ?? {}).map(depth));
    };
    return names.sort((a, b) => depth(a) - depth(b) || a.localeCompare(b));
  }

  async #start(name: string): Promise<void> {
    const { image = '', environment, volumes = [], command = [] } = this.#services[name] ?? {};
    const [, program, variables] = IMAGES.find(([pattern]) => pattern.test(image)) ?? [];
    if (program === undefined) throw new Error(`${name} has an image that is not known here: ${image}`);
    const env = Object.entries({ ...variables, ...environment }).map(([key, value]) => quoted(`${key}=${value}`));
    const mounts = volumes.map((volume) => {
      const [source = '', target = ''] = volume.split(':');
      mkdirSync(join(this.#machine.folder, 'volumes', source), { recursive: true, mode: 0o700 });
      return `mkdir -p ${target} && mount --bind volumes/${source} ${target}`;
    });
    const words = [program, ...command.map(quoted)].join(' ');
    const script = ['mount -t tmpfs tmpfs /var/lib', ...mounts, `exec env ${env.join(' ')} ${words}`].join(' && ');
    await this.#machine.start(`ip netns exec ${name} sh -c ${quoted(script)}`, `${name}.log`);
  }

  async #run(line: string): Promise<void> {
    const { code, stdout, stderr } = await this.#machine.run(line);
    if (code !== 0) throw new Error(`${line}: ${stdout}${stderr}`);
  }
}
