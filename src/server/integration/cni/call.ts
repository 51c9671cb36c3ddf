import { createHash } from 'node:crypto';
import { invalid, isVmId, vmIdField } from '../../../api/validation/fields.ts';
import { parseMac } from '../../../base/net/mac.ts';
import type { Attachment, AttachmentReference } from '../../../core/pool/allocation/attachment.ts';
import { describeAttachment } from '../../../core/pool/allocation/attachment-hosts.ts';
import type { DeclaredNic } from '../../../features/hypervisors/vms/declaration.ts';
import { attachedNetworksOf, type CniConfig } from './config.ts';

/** The environment variables that the plugin's script forwards. A variable that is not set is empty. */
export interface Environment {
  readonly host: string;
  readonly machine: string;
  readonly containerId: string;
  readonly ifname: string;
  readonly args: string;
}

const HOST = /^(?!localhost(?:\.|$))[A-Za-z0-9][\w.-]{0,63}$/;
/** A container ID, as the CNI specification defines it. */
const CONTAINER_ID = /^[A-Za-z0-9][\w.-]*$/;
/** The interface names that libcni allows, except for control characters and invalid UTF-8, which a GC request could not list. */
const IFNAME = /^(?!\.\.?$)[^/:\p{White_Space}\p{Cc}\uFFFD]+$/u;
/** The interface names that are also valid NIC names. */
const NIC_NAME = /^[A-Za-z0-9](?:[\w.@-]{0,13}[A-Za-z0-9])?$/;

/** One call of the plugin. Its methods throw PoolError `invalid_request`. */
export class CniCall {
  readonly config: CniConfig;
  readonly #environment: Environment;
  readonly #host: string;
  readonly #args: ReadonlyMap<string, string>;

  constructor(config: CniConfig, environment: Environment) {
    this.config = config;
    this.#environment = environment;
    this.#host = config.ipam.host ?? environment.host;
    const pairs = environment.args.split(';').map((pair) => pair.split('='));
    this.#args = new Map(pairs.map(([name = '', value = '']) => [name, value]));
  }

  /** Undefined if the name is invalid, which only ADD and GC refuse. */
  get host(): string | undefined {
    return HOST.test(this.#host) ? this.#host : undefined;
  }

  /** The mark of the calling machine. The ID itself is not stored, because only root may read it. */
  get machine(): string | undefined {
    const { machine } = this.#environment;
    return machine === '' ? undefined : digestOf(machine);
  }

  /**
   * Identifies the attachment for DEL and CHECK. It does not use the arguments, because Multus passes some of them only to ADD. It
   * accepts names that ADD refuses, because after a failed ADD a runtime repeats DEL until it succeeds.
   */
  reference(): AttachmentReference {
    const { containerId, ifname } = this.#environment;
    if (containerId === '') throw invalid('CNI_CONTAINERID', 'it must be set to the ID of the container');
    if (ifname === '') throw invalid('CNI_IFNAME', 'it must be set to the name of an interface, such as eth0');
    return {
      vmId: vmIdOf(containerId),
      key: this.#keyOf(containerId, ifname),
      description: describeAttachment(this.#host, ifname, containerId),
    };
  }

  attachment(): Attachment {
    const { containerId, ifname } = this.#environment;
    const reference = this.reference();
    if (!CONTAINER_ID.test(containerId) && !isVmId(containerId)) {
      throw invalid('CNI_CONTAINERID', 'it must be letters, digits, and . _ -, and start with a letter or digit');
    }
    if (!IFNAME.test(ifname) || Buffer.byteLength(ifname) > 15) {
      throw invalid(
        'CNI_IFNAME',
        'it must be the name of an interface, such as eth0: up to 15 bytes of UTF-8, without / : or spaces',
      );
    }
    this.#requireHost();
    const guest = this.#kubeVirtGuest();
    return {
      ...reference,
      vmId: guest?.vmId ?? reference.vmId,
      host: this.#host,
      machine: this.machine,
      guest: guest?.name,
    };
  }

  nic(): DeclaredNic {
    const { runtimeConfig, args } = this.config;
    const requests = [runtimeConfig?.ips, args?.cni?.ips, this.#args.get('IP')?.split(',').filter(Boolean)];
    const guest = this.#kubeVirtGuest();
    return {
      ...attachedNetworksOf(this.config),
      // A KubeVirt guest's NIC gets a fixed name, because the successive pods of one guest may name the interface differently.
      name: guest ? 'eth0' : nicNameOf(this.#environment.ifname),
      mac: guest?.mac,
      ips: requests.find((ips) => ips?.length)?.map((ip) => ip.replace(/\/\d+$/, '')),
    };
  }

  /**
   * Returns a test for stale keys: the attachments of this host and configuration that the GC request does not list as valid. Returns
   * undefined if the request has no list.
   */
  staleness(): ((key: string) => boolean) | undefined {
    const lists = [this.config['cni.dev/valid-attachments'], this.config['cni.dev/attachments']];
    if (lists.every((list) => list === undefined)) return undefined;
    this.#requireHost();
    const valid = lists.find((list) => Array.isArray(list)) ?? [];
    const prefix = this.#prefix();
    const keys = new Set(valid.map(({ containerID, ifname }) => this.#keyOf(containerID, ifname)));
    return (key) => key.startsWith(prefix) && !keys.has(key);
  }

  /**
   * KubeVirt creates a new pod for each start and migration of a guest. The names of these pods differ only in their last five
   * characters. The rest of the name distinguishes a clone from its original, but cannot identify the guest, because long names are
   * truncated. So the guest is identified by its MAC.
   */
  #kubeVirtGuest(): { readonly vmId: string; readonly mac: string; readonly name: string } | undefined {
    const namespace = this.#args.get('K8S_POD_NAMESPACE');
    const pod = this.#args.get('K8S_POD_NAME');
    const mac = parseMac(this.config.runtimeConfig?.mac ?? this.#args.get('MAC') ?? '');
    if (!pod?.startsWith('virt-launcher-') || !namespace || !mac) return undefined;
    return { vmId: vmIdField('CNI_ARGS', `${namespace}.${mac}`), mac, name: pod.slice(0, -5).slice(0, 255) };
  }

  #requireHost(): void {
    const host = this.#host;
    if (HOST.test(host)) return;
    const rule = 'set it to a name of up to 64 letters, digits, and . _ - that no other host has';
    throw invalid('ipam.host', `${JSON.stringify(host.slice(0, 64))} does not identify this host: ${rule}`);
  }

  #prefix(): string {
    return `${digestOf(this.#host, this.config.name)}.`;
  }

  #keyOf(containerId: string, ifname: string): string {
    return this.#prefix() + digestOf(containerId, ifname);
  }
}

/** Derives a VM ID from a container ID such as `web-`, which is not a valid VM ID. The `~` cannot occur in a valid container ID. */
function vmIdOf(containerId: string): string {
  return isVmId(containerId) ? containerId : `${containerId.slice(0, 100)}~${digestOf(containerId)}`;
}

/** Derives a NIC name from an interface name such as `net_`, which is not a valid NIC name. The `:` cannot occur in an interface name. */
function nicNameOf(ifname: string): string {
  if (NIC_NAME.test(ifname)) return ifname;
  return `${ifname.replaceAll(/[^A-Za-z0-9]/g, '') || 'if'}:${digestOf(ifname).slice(0, 8)}`;
}

/** Returns a hash that is short enough for two of them to fit into the name of a label. */
function digestOf(...texts: readonly string[]): string {
  return createHash('sha256').update(JSON.stringify(texts)).digest('hex').slice(0, 20);
}
