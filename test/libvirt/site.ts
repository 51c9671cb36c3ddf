import assert from 'node:assert/strict';
import { note } from '../support/notes.ts';
import { Hypervisor, nicXml, PACKAGE } from '../support/programs/hypervisor.ts';
import { Lan } from '../support/programs/lan.ts';
import { quoted } from '../support/programs/machine.ts';
import { eventually } from '../support/until.ts';
import { mac } from './checks.ts';

export const HOOK = '/etc/libvirt/hooks/qemu.d/ippool';
export const SERVER = 'http://10.50.0.11:8080';
const STATUS = 'curl --silent --fail --unix-socket /run/ippool-agent/agent.sock http://agent/status';

export const uuidOf = (number: number) => `00000000-0000-4000-8000-${String(number).padStart(12, '0')}`;
export const macOf = mac;
export const nicOf = (number: number) => nicXml('bridge', 'br0', macOf(number));
/** The domain `vmN`, with one NIC on the bridge. */
export const domainOf = (number: number) => ({ name: `vm${number}`, uuid: uuidOf(number), nics: nicOf(number) });

/** The guest that runs on hv2 before the setup, with a lease of the router. */
const EXISTING = 90;
const EXISTING_IP = '10.50.0.37';

/** Two hosts, hv1 and hv2, whose bridges br0 are joined as 10.50.0.0/24. The service runs on hv1, without tokens. */
export class Site {
  readonly hv1: Hypervisor;
  readonly hv2: Hypervisor;
  #keepsDhcp = false;

  private constructor(hv1: Hypervisor, hv2: Hypervisor) {
    this.hv1 = hv1;
    this.hv2 = hv2;
  }

  /** A site with a router that serves DHCP, a laptop, and an existing guest. {@link setUp} uses `--keep-dhcp`. */
  static async make(): Promise<Site> {
    const site = await Site.makeEmpty();
    await site.#populate();
    site.#keepsDhcp = true;
    return site;
  }

  /** Like {@link make}, but the router ignores new VMs. */
  static async makeWithoutKeepDhcp(): Promise<Site> {
    const site = await Site.makeEmpty();
    const lan = await site.#populate();
    await lan.stopDhcp();
    await lan.startDhcp('--dhcp-host=52:54:00:*:*:*,ignore');
    return site;
  }

  /** Only the two hosts. */
  static async makeEmpty(): Promise<Site> {
    const site = new Site(await Hypervisor.make('hv1'), await Hypervisor.make('hv2'));
    await Hypervisor.connect([site.hv1, site.hv2], ['10.50.0.11/24', '10.50.0.12/24']);
    for (const host of site.hosts) await host.run(String.raw`printf '10.50.0.11 hv1\n10.50.0.12 hv2\n' >> /etc/hosts`);
    return site;
  }

  /** The guest runs no system, so a device with its MAC takes the lease. hv2 talks to it, which lets setup find its address. */
  async #populate(): Promise<Lan> {
    const lan = await Lan.attach(this.hv2, { prefix: '10.50.0', leases: { [macOf(EXISTING)]: EXISTING_IP } });
    await this.hv2.define({ ...domainOf(EXISTING), name: 'existing' });
    await this.hv2.run('virsh start --paused existing');
    await lan.plugIn('existing', macOf(EXISTING));
    await this.hv2.ping(await lan.lease('existing'));
    return lan;
  }

  get hosts(): Hypervisor[] {
    return [this.hv1, this.hv2];
  }

  /** Starts a service on hv1, and writes its process ID to `PORT.pid`. @param release the folder of a built checkout */
  async serve({ release = PACKAGE, port = 8080, flags = '--data data' } = {}): Promise<void> {
    const serve = `/usr/local/lib/node ${release}/dist/main.js serve --host 10.50.0.11 --port ${port} --insecure-no-auth ${flags}`;
    await this.hv1.machine.start(`sh -c ${quoted(`echo $$ > ${port}.pid; exec ${serve}`)}`, `service-${port}.log`);
    await this.hv1.machine.until(`curl --silent --fail http://10.50.0.11:${port}/readyz`);
  }

  async stopService(): Promise<void> {
    await this.hv1.run('kill $(cat 8080.pid)');
    await this.hv1.machine.until('! kill -0 $(cat 8080.pid)');
  }

  /** Runs `ippool setup` on both hosts. @param secondServer the one that hv2 uses */
  async setUp(range: string, secondServer = SERVER): Promise<void> {
    const setup = `ippool setup libvirt --bridge br0${this.#keepsDhcp ? ' --keep-dhcp' : ''}`;
    await this.hv1.run(`${setup} --server ${SERVER} --range ${range} --gateway 10.50.0.1 --domain vm.test`);
    await this.hv2.run(`${setup} --server ${secondServer}`);
  }

  /** Runs a command of ippool against the service. */
  ippool(words: string): Promise<string> {
    return this.hv1.run(`IPPOOL_SERVER=${SERVER} ippool ${words}`);
  }

  /** Sends a request to the service. @returns the body of the response, which may be an error */
  async api(method: string, path: string, body?: object) {
    const data = body ? `--header 'Content-Type: application/json' --data ${quoted(JSON.stringify(body))}` : '';
    const text = await this.hv1.run(`curl --silent --show-error --request ${method} ${data} ${SERVER}/api/v1/${path}`);
    return text === '' ? undefined : JSON.parse(text);
  }

  /** Waits until a response of the service passes a filter of jq. */
  until(path: string, filter: string): Promise<void> {
    const response = `curl --silent ${SERVER}/api/v1/${path} > response; cat response`;
    return this.hv1.machine.until(`${response}; test -s response && jq -e ${quoted(filter)} response`);
  }

  /** The addresses that the service has for the domain `vmN`. */
  async addressesOf(number: number): Promise<string[]> {
    const { nics = [] } = await this.api('GET', `vms/${uuidOf(number)}`);
    return nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
  }

  /** Waits until the service places `vmN` on a host, with no migration pending. */
  settledOn(number: number, host: string): Promise<void> {
    return this.until(`vms/${uuidOf(number)}`, `.host == "${host}" and .migrating_to == null`);
  }

  /** Waits until `vmN` has no address, and no host holds one. */
  async released(number: number): Promise<void> {
    await this.until(`vms/${uuidOf(number)}`, '.nics == null');
    await this.until('hosts', 'all(.held_addresses == 0)');
  }

  async stop(): Promise<void> {
    await Promise.all(this.hosts.map((host) => host.stop()));
  }
}

/** Runs a command that must fail. @returns its error output */
export async function refusal(host: Hypervisor, command: string): Promise<string> {
  const { code, stderr } = await host.machine.run(command);
  // A start that is not refused may give two guests one address, so the runner must not repeat the file.
  if (code === 0) note('address', command);
  assert.equal(code, 1, `${command}\n${stderr}`);
  return stderr;
}

/**
 * Resolves when the agent has compared a domain with libvirt. Deleting a snapshot or a saved state sends no event, so this causes one
 * instead of waiting for the comparison of all domains.
 */
export async function compared(host: Hypervisor, name: string): Promise<void> {
  await host.run(`virsh dumpxml --inactive ${name} > again.xml`);
  await causePasses(host, 3, 'virsh define again.xml');
}

/** Makes the agent reconcile several times. A pass runs virsh many times, so this sends only one event for each. */
export async function causePasses(host: Hypervisor, count: number, sendEvent: string): Promise<void> {
  const passesOf = async (): Promise<number> => (await host.agentStatus()).libvirt.passes;
  let passes = await passesOf();
  const wanted = passes + count;
  while (passes < wanted) {
    // It fails while libvirtd is down. The agent then makes a pass when it connects again.
    await host.machine.run(sendEvent);
    const before = passes;
    passes = await eventually(async () => {
      const now = await passesOf();
      assert.notEqual(now, before);
      return now;
    });
  }
}

/** Waits until an agent that has started before libvirtd gets its events, and has compared all domains. */
export function following(host: Hypervisor): Promise<void> {
  return host.machine.until(`${STATUS} | grep '"watching":true,"passes":[1-9]'`);
}
