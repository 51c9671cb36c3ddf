import { createHash } from 'node:crypto';
import { invalid, vmIdField } from '../../api/fields.ts';
import { parseMac } from '../../net/mac.ts';
import type { Attachment } from '../../pool/attachment.ts';
import type { DeclaredNic } from '../../service/vms/declaration.ts';
import { type Config, networksOf } from './config.ts';

/** What the script forwards of its environment; empty if it is not set. */
export interface Environment {
  readonly host: string;
  readonly containerId: string;
  readonly ifname: string;
  readonly args: string;
}

const HOST = /^(?!localhost(?:\.|$))[A-Za-z0-9][\w.-]{0,63}$/;
/** Those names of Linux interfaces that are also names of NICs. */
const IFNAME = /^[A-Za-z0-9](?:[\w.@-]{0,13}[A-Za-z0-9])?$/;

/** One call of the plugin. Its methods throw PoolError `invalid_request`. */
export class Call {
  readonly config: Config;
  readonly #environment: Environment;
  readonly #args: ReadonlyMap<string, string>;

  constructor(config: Config, environment: Environment) {
    this.config = config;
    this.#environment = environment;
    const pairs = environment.args.split(';').map((pair) => pair.split('='));
    this.#args = new Map(pairs.map(([name = '', value = '']) => [name, value]));
  }

  attachment(): Attachment {
    const { containerId, ifname } = this.#environment;
    vmIdField('CNI_CONTAINERID', containerId);
    if (!IFNAME.test(ifname)) throw invalid('CNI_IFNAME', 'it must be the name of an interface, such as eth0');
    const [host, guest] = [this.#host(), this.#kubeVirtGuest()];
    return {
      vmId: guest?.vmId ?? containerId,
      host,
      key: this.#keyOf(containerId, ifname),
      description: `${host} (${ifname} of ${containerId})`,
      guest: guest?.name,
    };
  }

  nic(): DeclaredNic {
    const { runtimeConfig, args } = this.config;
    const requests = [runtimeConfig?.ips, args?.cni?.ips, this.#args.get('IP')?.split(',').filter(Boolean)];
    const guest = this.#kubeVirtGuest();
    return {
      ...networksOf(this.config),
      // The pods of one guest may name its interface differently.
      name: guest ? 'eth0' : this.#environment.ifname,
      mac: guest?.mac,
      ips: requests.find((ips) => ips?.length)?.map((ip) => ip.replace(/\/\d+$/, '')),
    };
  }

  /** Tells whether a key is that of an attachment of this host and configuration which GC does not list. Undefined: it has no list. */
  staleness(): ((key: string) => boolean) | undefined {
    const valid = this.config['cni.dev/valid-attachments'] ?? this.config['cni.dev/attachments'];
    if (!valid) return undefined;
    const prefix = this.#prefix();
    const keys = new Set(valid.map(({ containerID, ifname }) => this.#keyOf(containerID, ifname)));
    return (key) => key.startsWith(prefix) && !keys.has(key);
  }

  /**
   * KubeVirt makes a new pod for each start and migration of a guest. The names of these pods differ only in their last five
   * characters. The rest tells a clone from its original, but does not identify the guest, because long names are cut. Its MAC does.
   */
  #kubeVirtGuest(): { readonly vmId: string; readonly mac: string; readonly name: string } | undefined {
    const [namespace, pod] = [this.#args.get('K8S_POD_NAMESPACE'), this.#args.get('K8S_POD_NAME')];
    const mac = parseMac(this.config.runtimeConfig?.mac ?? this.#args.get('MAC') ?? '');
    if (!pod?.startsWith('virt-launcher-') || !namespace || !mac) return undefined;
    return { vmId: vmIdField('CNI_ARGS', `${namespace}.${mac}`), mac, name: pod.slice(0, -5).slice(0, 255) };
  }

  #host(): string {
    const host = this.config.ipam.host ?? this.#environment.host;
    if (HOST.test(host)) return host;
    const rule = 'set it to a name of up to 64 letters, digits, and . _ - that no other host has';
    throw invalid('ipam.host', `${JSON.stringify(host.slice(0, 64))} does not identify this host: ${rule}`);
  }

  #prefix(): string {
    return `${digestOf(this.#host(), this.config.name)}.`;
  }

  #keyOf(containerId: string, ifname: string): string {
    return this.#prefix() + digestOf(containerId, ifname);
  }
}

/** Short enough that the name of a label has room for two. */
function digestOf(...texts: readonly string[]): string {
  return createHash('sha256').update(JSON.stringify(texts)).digest('hex').slice(0, 20);
}
